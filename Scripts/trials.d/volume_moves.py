"""Moves of PostgreSQL under writes, each with a SIGKILL at a random moment. No acknowledged row may be lost.

The seed decides the target, the victim, the phase, the moment within it, and how long a daemon stays away. Every
fourth move is a drain, which the swarm must finish by itself. The others are requested again if they fail.
"""

import argparse
import contextlib
import os
import pathlib
import random
import signal
import time
from typing import Any

from databases import Database, add_target, import_image
from ground import Ground, Late, now, processes, wait_for
from lossless import swarmctl
from report import Report

PHASES: tuple[str, ...] = ("preparing", "stopping", "finishing", "completed")
VICTIMS: tuple[str, ...] = ("source", "target", "leader", "rsync")


def rsyncs(ground: Ground) -> list[int]:
    """The rsync processes that this cluster's daemons have started."""
    found: list[int] = []
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (process / "comm").read_text() == "rsync\n":
                groups = (process / "cgroup").read_text()
                if any(f":/{ground.name}-{node}/" in groups for node in ground.nodes):
                    found.append(int(process.name))
    return sorted(found)


class Trial:
    def __init__(self, report: Report, ground: Ground, seed: int) -> None:
        self.report, self.ground, self.random = report, ground, random.Random(seed)
        self.database: Database = Database(ground, "postgres")
        # The seconds of each phase in an undisturbed move. The last one lasts until rows are taken again.
        self.durations: dict[str, float] = {}

    def await_phase(self, operation: str, phase: str) -> None:
        """Returns when the operation is in that phase, or past it."""
        later = (*PHASES[PHASES.index(phase) :], "failed")
        wait_for(120, f"the phase {phase}", lambda: self.database.operation(operation)["Phase"] in later, 0.02)

    def time_phases(self) -> None:
        operation = self.database.begin("move", Node=f"node{self.database.node() % self.ground.size + 1}")
        for phase, following in zip(PHASES, (*PHASES[1:], None), strict=True):
            began = now()
            if following:
                self.await_phase(operation, following)
            else:
                self.database.await_writes()
            self.durations[phase] = now() - began
        if error := self.database.operation(operation).get("Error"):
            self.report.fault(f"an undisturbed move failed: {error}")
        self.report.note("undisturbed: " + ", ".join(f"{name} {s:.2f} s" for name, s in self.durations.items()))

    def kill_rsync(self, operation: str, share: float) -> str:
        found: list[int] = []

        def is_decided() -> bool:
            found.extend(rsyncs(self.ground))
            return bool(found or self.database.operation(operation).get("EndedAt"))

        wait_for(120, "rsync, or the end of the move", is_decided, 0.005)
        if not found:
            return "nothing, because no rsync ran any more"
        with contextlib.suppress(ProcessLookupError):
            os.kill(found[int(share * len(found))], signal.SIGKILL)
        return f"one of {len(found)} rsync processes"

    def converge(self, source: int, target: int | None) -> None:
        """Without a target, any other node will do."""

        def has_arrived() -> bool:
            status = self.database.status()
            if status.get("Operation"):
                return False
            if status["Node"] == f"node{source}" and target:
                self.database.begin("move", Node=f"node{target}")
            return bool(status["Node"] != f"node{source}" and status["State"] == "ok" and status["Users"][0]["Running"])

        wait_for(240, "the volume to arrive", has_arrived, 0.5)

    def play(self, number: int) -> None:
        ground, database = self.ground, self.database
        # Every round draws the same numbers, so that a seed repeats its choices whatever has happened.
        step, victim = self.random.randrange(1, ground.size), self.random.choice(VICTIMS)
        phase = self.random.choice(PHASES[:3] if victim == "rsync" else PHASES)
        moment, share = self.random.random(), self.random.random()
        leader, source, is_drain = ground.settled(), database.node(), number % 4 == 0
        target, began = (source - 1 + step) % ground.size + 1, now()
        generation = database.status()["Generation"]
        if is_drain:
            # The scheduler has only the target to choose.
            for node in set(ground.nodes) - {source, target}:
                swarmctl(ground, "node", "update", "--availability=pause", f"node{node}")
            swarmctl(ground, "node", "update", "--availability=drain", f"node{source}")
            operation = wait_for(60, "the drain's move", lambda: database.status().get("Operation"))["ID"]
        else:
            operation = database.begin("move", Node=f"node{target}")
        self.await_phase(operation, phase)
        time.sleep(moment * self.durations[phase])
        if victim == "rsync":
            killed = self.kill_rsync(operation, share)
        else:
            node = {"source": source, "target": target, "leader": leader}[victim]
            # The word `stop` would take longer than some phases.
            os.kill(ground.pid_of(node), signal.SIGKILL)
            killed = f"the {victim}'s daemon (node{node})"
            wait_for(30, "the daemon's end", lambda: not os.path.exists(f"/proc/{ground.pid_of(node)}"))
            time.sleep(3 * share)
            ground.start(node)
        what = f"{'drain' if is_drain else 'move'} from node{source} to node{target}, killed {killed} in {phase}"
        print(f"   {what}", flush=True)
        try:
            self.converge(source, None if is_drain else target)
        except Late as error:
            raise Late(f"{what}: {error}; the volume: {database.status()}") from error
        self.report.value("time until it has arrived", now() - began)
        self.report.value("longest time without a write", database.longest_gap(began))
        outcome: Any = wait_for(30, "the operation", lambda: database.operation(operation))
        print(f"   the first attempt has {outcome['Phase']}. {outcome.get('Error', '')}", flush=True)
        self.check(f"round {number} ({what})", target, generation + 1)
        for node in set(ground.nodes) - {target} if is_drain else ():
            swarmctl(ground, "node", "update", "--availability=active", f"node{node}")

    def check(self, what: str, node: int, generation: int) -> None:
        if loss := self.database.loss():
            self.report.fault(f"{what}: {loss}")
        status = self.database.status()
        if (status["Node"], status["Generation"]) != (f"node{node}", generation):
            self.report.fault(f"{what}: expected generation {generation} on node{node}, found {status}")
        servers = [found[0] for found in processes(self.ground).values()]
        if servers != [node]:
            self.report.fault(f"{what}: the database runs on the nodes {servers}")
        wait_for(60, "every rsync to end", lambda: not rsyncs(self.ground))


def move_and_restore_sqlite(report: Report, ground: Ground) -> None:
    database = Database(ground, "sqlite")
    add_target(ground, "local", pathlib.Path(ground.folder, "repository"))
    database.complete("move", Node=f"node{database.node() % ground.size + 1}")
    if loss := database.loss():
        report.fault(f"SQLite after a move: {loss}")
    before = database.record.with_suffix(".before")
    before.write_text(database.record.read_text())
    database.complete("backup", Target="local")
    database.complete("restore", Target="local")
    if loss := database.loss(before):
        report.fault(f"SQLite after a restore: {loss}")
    report.note(f"SQLite was checked for {len(before.read_text().split())} rows after a move and a restore")


def moves(report: Report, ground: Ground, options: argparse.Namespace) -> None:
    seed = random.randrange(1 << 32) if options.seed is None else options.seed
    report.note(f"seed {seed}")
    import_image(ground)
    trial = Trial(report, ground, seed)
    trial.time_phases()
    for number in range(1, options.count + 1):
        report.round(number, options.count)
        trial.play(number)
    report.note(f"PostgreSQL has acknowledged {len(trial.database.record.read_text().split())} rows")
    trial.database.remove()
    move_and_restore_sqlite(report, ground)
