"""A move and a backup beside the same passes of bare rsync and restic: `Scripts/bench volumes`.

The volume holds random data in a few large files and many small ones, and an SQLite database under writes, whose
client sees the downtime. Bare rsync copies between the same two nodes' namespaces over plain TCP. Every copy goes into
an empty directory, and every backup into an empty repository. The sides take turns to go first.
BENCH_VOLUME_MB replaces the sizes "200 2000", and BENCH_VOLUME_FILES the "100000" files of 2 kB that follow. It needs
five times the largest size on the disk. Last, PostgreSQL moves with default settings, with and without an idle client.
"""

import argparse
import os
import pathlib
import re
import shutil
import subprocess
import threading
import time

from databases import RESTIC_PASSWORD, Database, add_target, import_image
from ground import Ground, Refused, now, stamp, wait_for
from lossless import swarmctl
from report import Report

RSYNC: tuple[str, ...] = ("rsync", "-aHAXS", "--numeric-ids")
FINAL: tuple[str, ...] = ("--checksum", "--delete")
MAXIMUM_RATIO: float = 1.25
MAXIMUM_EXTRA_DOWNTIME: float = 2
MAXIMUM_GROWTH_MB: float = 50
MAXIMUM_IDLE_COST: float = 3


class Memory(threading.Thread):
    """Samples the anonymous memory of the daemons."""

    def __init__(self, ground: Ground) -> None:
        super().__init__(daemon=True)
        self.files = [pathlib.Path(f"/proc/{ground.pid_of(node)}/status") for node in ground.nodes]
        self.peak_mb: float = 0
        self.is_over: threading.Event = threading.Event()
        self.start()

    def run(self) -> None:
        while not self.is_over.wait(0.1):
            for file in self.files:
                self.peak_mb = max(self.peak_mb, int(re.findall(r"RssAnon:\s*(\d+)", file.read_text())[0]) / 1000)


class Bench:
    def __init__(self, report: Report, ground: Ground) -> None:
        self.report, self.ground = report, ground
        self.database: Database = Database(ground, "sqlite")
        # The client never closes its connection, so each stop would wait for the whole timeout, which is no pass.
        swarmctl(ground, "service", "update", "--detach", "--drain-timeout", "0s", self.database.service)
        self.work: pathlib.Path = pathlib.Path(ground.folder)
        self.copy, self.repository, self.empty = (self.work / name for name in ("copy", "repository", "empty"))
        ground.environment["RESTIC_PASSWORD"] = RESTIC_PASSWORD
        self.run(1, "restic", "--no-cache", "--repo", self.empty, "init")
        self.clear()
        add_target(ground, "local", self.repository)
        for node in ground.nodes:
            settings = self.work / f"rsyncd{node}.conf"
            settings.write_text(f"uid = 0\ngid = 0\nreverse lookup = no\n[data]\npath = {self.data(node)}\n")
            ground.background("run", node, "rsync", "--daemon", "--no-detach", f"--config={settings}")

    def data(self, node: int) -> pathlib.Path:
        return self.work / f"n{node}/data/volumes/{self.database.volume}/_data"

    def run(self, node: int, *command: object) -> float:
        """The seconds of a command in a node's network."""
        began = now()
        words = ["nsenter", f"--net=/run/netns/{self.ground.name}-node{node}", *map(str, command)]
        done = subprocess.run(words, env=self.ground.environment, timeout=1800, capture_output=True, text=True)
        if done.returncode != 0:
            raise Refused(done.returncode, f"{command}: {done.stderr}")
        return now() - began

    def clear(self) -> None:
        """Writing back what an earlier step has left is not part of the next one."""
        for directory in self.copy, self.repository, self.work / "cache":
            shutil.rmtree(directory, ignore_errors=True)
        shutil.copytree(self.empty, self.repository)
        os.sync()

    def fill(self, megabytes: int) -> None:
        """As a database lays it out: a tenth in small tables, and the rest in four segments."""
        directory = self.data(self.database.node()) / "base"
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir()
        for number in range(megabytes):
            (directory / f"table{number}").write_bytes(os.urandom(100_000))
            with open(directory / f"segment{number % 4}", "ab") as segment:
                segment.write(os.urandom(900_000))

    def scatter(self, files: int) -> None:
        self.fill(0)
        directory = self.data(self.database.node()) / "base"
        for number in range(files):
            folder = directory / str(number // 1000)
            folder.mkdir(exist_ok=True)
            (folder / str(number)).write_bytes(os.urandom(2000))

    def timed(self, action: str, **body: str) -> tuple[float, float]:
        """The seconds of an operation, and those for which the client could not write."""
        began, wall = now(), time.time()
        operation = self.database.complete(action, **body)
        return stamp(operation["EndedAt"]) - wall, self.database.longest_gap(began)

    def restart(self) -> float:
        """The seconds for which the client cannot write if the task is only stopped and started."""
        service, began = self.database.service, now()
        old = self.ground.run_all(60, **{service: 1})[0]["ID"]
        swarmctl(self.ground, "service", "update", "--detach", "--force", service)
        wait_for(60, "a new task", lambda: self.ground.run_all(60, **{service: 1})[0]["ID"] != old, 0.2)
        return self.database.longest_gap(began)

    def bare_move(self, source: int, target: int) -> tuple[float, float]:
        """The seconds of both passes, and of the final one."""
        ends = (f"rsync://{self.ground.addresses[source]}/data/", self.copy)
        first = self.run(target, *RSYNC, *ends)
        final = self.run(target, *RSYNC, *FINAL, *ends) + self.run(target, "sync", "--file-system", self.copy)
        return first + final, final

    def bare_backup(self, node: int) -> float:
        ends = (f"{self.data(node)}/", self.copy)
        restic = ("restic", "--cache-dir", self.work / "cache", "--repo", self.repository, "backup", "--quiet")
        passes = ((*RSYNC, *ends), (*RSYNC, *FINAL, *ends), (*restic, self.copy))
        return sum(self.run(node, *command) for command in passes)

    def play(self, size: str, is_bare_first: bool) -> None:
        database, value = self.database, self.report.value
        source = database.node()
        target = source % self.ground.size + 1
        restart = self.restart()
        for is_bare in is_bare_first, not is_bare_first:
            self.clear()
            if is_bare:
                bare_move, final = self.bare_move(*((source, target) if is_bare_first else (target, source)))
                self.clear()
                bare_backup = self.bare_backup(database.node())
            else:
                move, downtime = self.timed("move", Node=f"node{target}")
                wait_for(60, "the old copy", lambda: database.status()["OldCopies"], 0.2)
                database.discard_old_copies()
                self.clear()
                backup, pause = self.timed("backup", Target="local", Mode="pause")
        for name, ours, bare in ("move", move, bare_move), ("backup", backup, bare_backup):
            value(f"{size}: {name}", ours)
            value(f"{size}: {name}, bare", bare)
            value(f"{size}: {name} against bare", ours / bare, MAXIMUM_RATIO, "times", of_median=True)
        value(f"{size}: downtime of a move", downtime)
        value(f"{size}: final pass, bare", final)
        value(f"{size}: stop and start", restart)
        value(f"{size}: downtime beyond these two", downtime - final - restart, MAXIMUM_EXTRA_DOWNTIME, of_median=True)
        value(f"{size}: downtime of a backup", pause)


def term(ground: Ground) -> float:
    page = ground.word("client", "curl", "-fsS", "--noproxy", "*", f"http://{ground.addresses[1]}:9323/metrics")
    return float(re.findall(r"^swarmd_raft_term (\S+)", page, re.MULTILINE)[0])


def idle_connection(report: Report, ground: Ground, rounds: int) -> None:
    database = Database(ground, "postgres")
    database.writer.terminate()
    ready = pathlib.Path(ground.folder, "idle")

    def move(has_client: bool) -> float:
        ready.unlink(missing_ok=True)
        client = ground.background(*database.client("idle", ready))
        wait_for(60, "the idle client", ready.exists)
        if not has_client:
            client.terminate()
        began = time.time()
        operation = database.complete("move", Node=f"node{database.node() % ground.size + 1}")
        client.terminate()
        return float(stamp(operation["EndedAt"]) - began)

    for _ in range(rounds):
        report.value("an idle connection's cost", move(True) - move(False), MAXIMUM_IDLE_COST, of_median=True)


def speed(report: Report, ground: Ground, options: argparse.Namespace) -> None:
    ground.word("down")
    ground.environment["DAEMON_ARGS"] = ground.environment.get("DAEMON_ARGS", "") + " --metrics-addr 0.0.0.0:9323"
    ground.word("up", ground.size)
    import_image(ground)
    bench, first_term = Bench(report, ground), term(ground)
    peaks: list[float] = []
    for megabytes in os.environ.get("BENCH_VOLUME_MB", "200 2000").split():
        bench.fill(int(megabytes))
        memory = Memory(ground)
        for number in range(1, options.count + 1):
            report.round(number, options.count)
            bench.play(f"{megabytes} MB", is_bare_first=number % 2 == 1)
        memory.is_over.set()
        peaks.append(memory.peak_mb)
        report.value(f"{megabytes} MB: a daemon's peak memory", memory.peak_mb, unit="MB")
    report.value("growth of that peak with the size", peaks[-1] - peaks[0], MAXIMUM_GROWTH_MB, "MB")
    for files in os.environ.get("BENCH_VOLUME_FILES", "100000").split():
        bench.scatter(int(files))
        for number in range(1, options.count + 1):
            report.round(number, options.count)
            bench.play(f"{files} files", is_bare_first=number % 2 == 1)
    idle_connection(report, ground, options.count)
    report.value("elections", term(ground) - first_term, 0, "terms")
    if loss := bench.database.loss():
        report.fault(loss)
