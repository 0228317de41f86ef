"""What applications see of blips, freezes, daemon restarts, upgrades and a reboot, with default settings."""

import argparse
import collections
import contextlib
import os
import pathlib
import re
import shutil
import time
from collections.abc import Iterator

from ground import HERE, Ground, now, processes
from lossless import PYTHON, swarmctl
from report import Report

WORKER: int = 4
COLUMNS: dict[str, str] = {
    "start": "Containers restarted",
    "duplicate": "Slots run twice",
    "empty-volume": "Empty volumes",
    "broken-connection": "Broken connections",
    "failed-lookup": "Failed lookups",
    "failed-request": "Failed requests",
    "request": "Requests",
}
TRAFFIC: tuple[str, ...] = ("failed-lookup", "failed-request", "request")


class Trial:
    def __init__(self, report: Report, ground: Ground) -> None:
        self.report, self.ground = report, ground
        self.shared: pathlib.Path = pathlib.Path(ground.folder, "shared")
        self.rows: list[list[str]] = [["Fault", *COLUMNS.values()]]

    def create(self, name: str, role: str, *flags: object) -> None:
        directories = [path for path in ("/usr", "/lib", "/lib64", HERE) if os.path.exists(path)]
        swarmctl(
            self.ground, "service", "create", "--no-resolve-image", "--name", name, "--network", "app",
            "--env=NODE={{.Node.Hostname}}", "--env=TASK={{.Task.Name}}", "--env=RES_OPTIONS=timeout:1 attempts:1",
            f"--mount=type=bind,src={self.shared},dst=/var/log/trial",
            *[f"--mount=type=bind,src={path},dst={path},readonly" for path in directories],
            *flags, "busybox:latest", PYTHON, "-IS", f"{HERE}/outage_task.py", role,
        )  # fmt: skip

    def deploy(self) -> None:
        self.shared.mkdir()
        self.ground.network()
        health = ["--health-cmd=sleep 0.5", "--health-interval=1s"]
        # The database starts on the worker, and no rule keeps it there.
        for node in self.ground.managers:
            swarmctl(self.ground, "node", "update", "--availability=pause", f"node{node}")
        self.create("db", "server", "--mount=type=volume,src=data,dst=/data", *health)
        for node in self.ground.managers:
            swarmctl(self.ground, "node", "update", "--availability=active", f"node{node}")
        self.create("web", "server", "--replicas", self.ground.size, *health)
        self.create("client", "client", "--mode=global")

    @contextlib.contextmanager
    def row(self, name: str, tolerated: tuple[str, ...] = (), away: int = 0) -> Iterator[None]:
        """Counts the events during a fault. The requests of the node that is `away` are left out."""
        began = now()
        yield
        self.ground.settled()
        # Long enough for a replacement to start, and for TCP to retransmit.
        time.sleep(12)
        self.ground.run_all(90, db=1, web=self.ground.size, client=self.ground.size)
        counts: collections.Counter[str] = collections.Counter()
        for at, node, kind in map(str.split, (self.shared / "events").read_text().splitlines()):
            if float(at) >= began and not (node == f"node{away}" and kind in TRAFFIC):
                counts[kind] += 1
        self.rows.append([name, *(str(counts[kind]) for kind in COLUMNS)])
        print(f"   {name}: {dict(counts)}", flush=True)
        for kind in sorted(counts.keys() - {"request", *tolerated}):
            self.report.fault(f"{name}: {COLUMNS[kind].lower()}: {counts[kind]}")
        if not counts["request"]:
            self.report.fault(f"{name}: the clients sent no request")

    def freeze(self, node: int, is_frozen: bool) -> None:
        group = f"{self.ground.name}-{node}"
        if os.path.isdir(f"/sys/fs/cgroup/freezer/{group}"):
            state = "FROZEN" if is_frozen else "THAWED"
            pathlib.Path(f"/sys/fs/cgroup/freezer/{group}/freezer.state").write_text(state)
        else:
            pathlib.Path(f"/sys/fs/cgroup/{group}/cgroup.freeze").write_text(str(int(is_frozen)))

    def interrupt(self, node: int, seconds: int, freezes: bool) -> None:
        """Cuts the link. A freeze also stops every process, as when a virtual machine is paused."""
        self.ground.word("cut", node)
        try:
            self.freeze(node, freezes)
            time.sleep(seconds)
        finally:
            self.freeze(node, False)
        self.ground.word("heal", node)

    def restart(self, node: int, signal: str = "TERM") -> None:
        self.ground.word("stop", node, signal)
        time.sleep(1.5)
        self.ground.start(node)
        self.ground.settled()

    def upgrade(self, programs: str) -> None:
        self.ground.environment["SWARM_BIN"] = programs
        for node in self.ground.nodes:
            self.restart(node)

    def check_output(self) -> None:
        for container, (node, _, slot, _) in processes(self.ground).items():
            if slot.startswith("client."):
                log = self.ground.word("ctl", node, "logs", container)
                numbers = [int(n) for n in re.findall(r"line (\d+)\.", log)]
                self.report.note(f"the client on node {node} has {len(numbers)} lines in its log")
                if not numbers or numbers != list(range(len(numbers))):
                    self.report.fault(f"the log of the client on node {node} lacks or repeats lines")


def ordinary_faults(report: Report, ground: Ground, options: argparse.Namespace) -> None:
    trial, programs, released = Trial(report, ground), ground.environment["SWARM_BIN"], os.environ.get("RELEASED_BIN")
    if released:
        ground.word("down")
        ground.environment["SWARM_BIN"] = os.path.abspath(released)
        ground.word("up", ground.size)
    trial.deploy()
    if released:
        with trial.row("Upgrade from the release"):
            trial.upgrade(programs)
    for kind in "Blip", "Freeze":
        for role in "worker", "leader":
            for seconds in 3, 8:
                node = WORKER if role == "worker" else ground.settled()
                with trial.row(f"{kind} of {seconds} s, {role}", ("failed-request",), away=node):
                    trial.interrupt(node, seconds, kind == "Freeze")
    with trial.row(f"{options.count} daemon restarts and kills"):
        for number in range(options.count):
            trial.restart(number // 2 % ground.size + 1, ("TERM", "KILL")[number % 2])
    for program in "swarmd", "swarmctl":
        shutil.copy(f"{programs}/{program}", trial.shared)
    with trial.row("Upgrade to a new copy of this build"):
        trial.upgrade(str(trial.shared))
    trial.check_output()
    with trial.row("Reboot of all nodes", ("start", "broken-connection", *TRAFFIC)):
        for node in ground.nodes:
            ground.kill(node)
        for node in ground.nodes:
            ground.start(node)
            time.sleep(3)
    print("\n" + "\n".join(f"| {' | '.join(row)} |" for row in trial.rows))
