"""Seeded faults of every kind on four nodes, while clients change services and stacks and write to PostgreSQL.

After each healing, the nodes must come to match the store by themselves, and nothing acknowledged may be lost. A seed
repeats the faults and the clients' choices, but not the timing.
"""

import argparse
import contextlib
import os
import random
import subprocess
import time
from collections.abc import Callable, Iterator
from typing import Any

import census
import endurance
from chaos_checks import PROBE, Comparison, version_of
from chaos_clients import ImageClient, StackClient
from chaos_faults import FAULTS, schedule
from databases import Database, import_image
from ground import Ground, Refused, now, wait_for
from lossless import swarmctl
from report import Report

HEALING_SECONDS = 240
# Short faults end before any node is taken for dead, and long ones after.
FAULT_SECONDS = (1, 4, 12, 30)
# These come and go with idle connections and with what has been counted, or hold the swarm's history.
UNSTEADY_COUNTS = ("descriptors", "threads", "lines of metrics", "files of the swarm")


def prepare(parser: argparse.ArgumentParser, options: argparse.Namespace) -> None:
    """Must come before the daemons start."""
    if options.engine != "ours" or options.nodes:
        parser.error("chaos takes no --engine or --nodes")
    os.environ["NODE_DISK"] = "2G"
    os.environ["DAEMON_ARGS"] = f"{os.environ.get('DAEMON_ARGS', '')} --metrics-addr {census.METRICS_ADDRESS}"


def lasting(differences: Callable[[], list[str]]) -> list[str]:
    """The differences that are still there when the time for healing is over."""
    end = now() + HEALING_SECONDS
    while True:
        try:
            found = differences()
        except (OSError, Refused, KeyError, subprocess.CalledProcessError) as error:
            found = [f"the comparison failed: {error!r}"]
        if not found or now() > end:
            return found
        time.sleep(2)


class Chaos:
    def __init__(self, report: Report, ground: Ground, seed: int) -> None:
        self.report, self.ground, self.random = report, ground, random.Random(seed)
        self.stacks, self.images = StackClient(ground, seed + 1), ImageClient(ground, seed + 2)
        self.services = endurance.Writer(ground, seed, "app", pause=1)
        self.database = Database(ground, "postgres")
        self.has_healed = True

    def disturb(self, faults: list[tuple[str, int]]) -> None:
        self.stacks.start()
        self.images.start()
        seconds, target = self.random.choice(FAULT_SECONDS), self.random.choice(self.ground.nodes)
        moves = self.random.random() < 0.5 and target != self.database.node()
        print(f"   {seconds} s of {faults}" + (f", while the database moves to node {target}" * moves), flush=True)
        time.sleep(3)
        self.images.add(faults[0][1])
        move = self.database.begin("move", Node=f"node{target}") if moves else None
        time.sleep(self.random.uniform(0, 3))
        probes = self.probes()
        with contextlib.ExitStack() as healing:
            for name, node in faults:
                healing.enter_context(FAULTS[name](self.ground, node))
            time.sleep(seconds)
        healed = now()
        time.sleep(3)
        for client in self.stacks, self.images, self.services:
            client.stop()
        self.ground.settled(HEALING_SECONDS)
        if move:
            wait_for(HEALING_SECONDS, "the move to end", lambda: self.database.operation(move).get("EndedAt"), 1)
        self.check()
        if all(name.endswith(("keeper", "containerd")) for name, _ in faults) and self.probes() != probes:
            self.report.fault("a container did not outlive the fault")
        self.report.value("from the healing until all comparisons agree", now() - healed)
        self.services.start()

    def probes(self) -> set[str]:
        return {task["ID"] for task in self.ground.tasks(PROBE, timeout=30)}

    def check(self) -> None:
        former = [*list(self.services.wanted)[-4:], *(f"{name}_site" for name in list(self.stacks.wanted)[-4:])]
        found = lasting(lambda: Comparison(self.ground, former).differences())
        self.has_healed = not found
        found += [*self.lost_writes(), *self.damaged_images(), *filter(None, [self.database.loss()])]
        for text in found:
            self.report.fault(text)
        endurance.check_addresses(self.ground, self.report)
        self.database.discard_old_copies()

    def lost_writes(self) -> Iterator[str]:
        """Also tells the clients what has become of the writes that got no answer."""
        specs = {s["Spec"]["Name"]: s["Spec"] for s in self.ground.ask(lambda api: api.get("/services"), 30)}
        replicas = {name: spec["Mode"].get("Replicated", {}).get("Replicas") for name, spec in specs.items()}
        versions = {n.removesuffix("_site"): version_of(s["TaskTemplate"]["ContainerSpec"]) for n, s in specs.items()}
        ledgers: list[tuple[Any, Any]] = [(self.services.wanted, replicas), (self.stacks.wanted, versions)]
        for wanted, found in ledgers:
            for name, possible in wanted.items():
                if found.get(name) not in possible:
                    yield f"{name} was acknowledged as {possible}, and is {found.get(name)}"
                wanted[name] = {found.get(name)}

    def damaged_images(self) -> Iterator[str]:
        """An image that got no answer may be missing, but must be whole if it is there."""
        for (node, name), is_acknowledged in self.images.images.items():
            if not is_acknowledged and self.ground.ctl(node, "image", "inspect", name)[0] != 0:
                continue
            _, output, error = self.ground.ctl(node, "run", "--rm", "--network=none", name, "/bin/cat", "/name")
            if output != name:
                yield f"the image {name} on node {node} is damaged: {output!r} {error}"
            self.ground.ctl(node, "image", "rm", name)
        self.images.images.clear()

    def remove_everything(self) -> None:
        self.services.stop()
        self.database.writer.terminate()
        for stack in self.ground.ctl(1, "stack", "ls", "--format", "{{.Name}}")[1].split():
            swarmctl(self.ground, "stack", "rm", "--detach=false", stack)
        names = {s["Spec"]["Name"] for s in self.ground.ask(lambda api: api.get("/services"), 30)}
        self.ground.remove(*(names - {PROBE}), seconds=HEALING_SECONDS)
        for node in self.ground.nodes:
            for volume in self.ground.api(node, 30).get("/volumes")["Volumes"]:
                # Other volumes must have gone by themselves.
                if volume["Name"].endswith("_data"):
                    self.ground.ctl(node, "volume", "rm", volume["Name"])


def counts(ground: Ground) -> dict[str, int]:
    found = {f"{name} of the swarm": value for name, value in census.of_swarm(ground).items() if name != "tasks"}
    for node in ground.nodes:
        held = census.of_node(ground, node)
        found |= {f"{name} on node {node}": held[name] for name in held if name not in UNSTEADY_COUNTS}
    return found


def chaos(report: Report, ground: Ground, options: argparse.Namespace) -> None:
    seed = random.randrange(1 << 31) if options.seed is None else options.seed
    report.note(f"seed {seed}")
    import_image(ground)
    ground.network()
    # The history of a task that a fault has ended would count as left behind.
    swarmctl(ground, "swarm", "update", "--task-history-limit", 1)
    ground.create(PROBE, published=8000)
    ground.run_all(120, **{PROBE: ground.size})
    # A node reads its firewall, and then completes its rules.
    time.sleep(10)
    before = wait_for(60, "the counts", lambda: counts(ground), 1)
    trial = Chaos(report, ground, seed)
    for number, faults in zip(range(options.count), schedule(trial.random, list(ground.nodes)), strict=False):
        report.round(number + 1, options.count)
        trial.disturb(faults)
        if not trial.has_healed:
            return
    acknowledged = trial.services.counts + trial.stacks.counts + trial.images.counts
    report.note(f"acknowledged: {dict(acknowledged)}, and {len(trial.database.record.read_text().split())} rows")
    trial.remove_everything()

    def leftovers() -> list[str]:
        gains = {name: count - before[name] for name, count in counts(ground).items()}
        return [f"left behind: {gain} more {name}" for name, gain in gains.items() if gain > 0]

    for text in lasting(leftovers):
        report.fault(text)
