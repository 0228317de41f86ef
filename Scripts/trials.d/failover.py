"""PostgreSQL loses its primary's node, and is then updated and drained. No acknowledged row may be lost."""

import argparse
import contextlib
import json
import pathlib
import statistics
from collections.abc import Iterator

from ground import Ground, now, wait_for
from lossless import swarmctl
from patroni_stack import CLIENTS, Member, PatroniStack, ask
from report import Report

FAULTS: tuple[str, ...] = ("kill", "partition", "freeze")
SWITCHOVERS: int = 3
FLOOR: str = "pause in Patroni's own switchover, direct"


def freeze(ground: Ground, node: int, is_frozen: bool) -> None:
    """Stops the daemon and all containers. The node's kernel still accepts connections."""
    version1 = pathlib.Path(f"/sys/fs/cgroup/freezer/{ground.name}-{node}/freezer.state")
    if version1.exists():
        version1.write_text("FROZEN" if is_frozen else "THAWED")
    else:
        pathlib.Path(f"/sys/fs/cgroup/{ground.name}-{node}/cgroup.freeze").write_text(str(int(is_frozen)))


@contextlib.contextmanager
def failed(ground: Ground, node: int, fault: str) -> Iterator[None]:
    begin, end = {
        "kill": (lambda: ground.kill(node), lambda: ground.start(node)),
        "partition": (lambda: ground.word("cut", node), lambda: ground.word("heal", node)),
        "freeze": (lambda: freeze(ground, node, True), lambda: freeze(ground, node, False)),
    }[fault]
    begin()
    try:
        yield
    finally:
        end()


def routing_delay(stack: PatroniStack, former: Member, replicas: list[Member]) -> float:
    """From a replica's first 200 for /primary until the virtual IP leads to it on all other nodes."""
    threads = [stack.inside(node) for node in stack.ground.nodes if node != former.node]
    chosen = wait_for(120, "a new primary", lambda: [m for m in replicas if stack.ask(m, "/primary")])[0]
    promoted = now()

    def is_routed() -> bool:
        answer = ask(stack.virtual_ip, "/primary", timeout=0.3)
        return bool(answer) and json.loads(answer)["patroni"]["name"] == chosen.name

    for wait in [thread.submit(wait_for, 60, "the route to the new primary", is_routed) for thread in threads]:
        wait.result()
    return now() - promoted


def report_pauses(report: Report, stack: PatroniStack, event: str, since: float) -> dict[str, float]:
    """Waits for all members, and returns each client's longest pause."""
    if lost := stack.lost_rows(stack.settled()[0]):
        report.fault(f"{lost} acknowledged rows are missing after {event}")
    longest = {client: max(stack.pauses(client, since)) for client in CLIENTS}
    for client, seconds in longest.items():
        report.value(f"pause in {event}, {client}", seconds)
    return longest


def switch_over(stack: PatroniStack, primary: Member, **choice: str) -> None:
    wait_for(60, "the switchover", lambda: stack.ask(primary, "/switchover", {"leader": primary.name, **choice}, 30), 1)


def lose_primary(report: Report, stack: PatroniStack, fault: str, must_lead: bool) -> None:
    primary, *replicas = stack.settled()
    leader = stack.ground.settled()
    if must_lead and primary.node != leader:
        switch_over(stack, primary, candidate=next(member.name for member in replicas if member.node == leader))
        primary, *replicas = stack.settled()
    report.note(f"{fault} of node {primary.node}" + (", the swarm's leader" if primary.node == leader else ""))
    since = now()
    with failed(stack.ground, primary.node, fault):
        report.value("our share", routing_delay(stack, primary, replicas), bar=1.5)
        stack.await_writes()
    returned = now()
    longest = report_pauses(report, stack, "a node's loss", since)
    report.value("from the node's return until all members work", now() - returned)
    report.value("pause in a node's loss, swarmd less HAProxy", longest["swarmd"] - longest["HAProxy"], bar=0)


def replace(report: Report, stack: PatroniStack, event: str, tasks: set[str], *command: str) -> None:
    """Runs a command that replaces these tasks."""

    def timeline() -> int:
        return int(json.loads(stack.ask(stack.settled()[0], "/primary"))["timeline"])

    def is_done() -> bool:
        running = {task["ID"] for task in stack.running("pg_db") + stack.running("pg_etcd")}
        return len(running) == 6 and not running & tasks

    before, since = timeline(), now()
    swarmctl(stack.ground, *command)
    wait_for(300, f"the end of {event}", is_done, 0.5)
    longest = report_pauses(report, stack, event, since)
    floor = statistics.median(report.values[FLOOR][0])
    report.value("planned pause against Patroni's own", longest["swarmd"] / floor, bar=1.3, unit="times")
    report.value("hand-overs in an update or a drain", timeline() - before, bar=1, unit="count")


def failover(report: Report, ground: Ground, options: argparse.Namespace) -> None:
    stack = PatroniStack(ground)
    for index in range(options.count):
        report.round(index + 1, options.count)
        lose_primary(report, stack, FAULTS[index % len(FAULTS)], must_lead=index % 4 == 0)
    for _ in range(SWITCHOVERS):
        # Without a candidate, as in the hand-over. Naming one makes the pause longer.
        since = now()
        switch_over(stack, stack.settled()[0])
        report_pauses(report, stack, "Patroni's own switchover", since)
    for service, event in ("pg_db", "an update"), ("pg_etcd", "etcd's update"):
        tasks = {task["ID"] for task in stack.running(service)}
        replace(report, stack, event, tasks, "service", "update", "--detach", "--force", "--update-monitor=1s", service)
    nodes = ground.numbers()
    for node in ground.managers:
        tasks = {task["ID"] for task in ground.tasks("pg_db", "pg_etcd") if nodes[task["NodeID"]] == node}
        replace(report, stack, "a drain", tasks, "node", "update", "--availability=drain", f"node{node}")
        stack.set_availability(node, "active")
    report.value("acknowledged rows", sum(len(stack.acknowledged(client)) for client in CLIENTS), unit="rows")
    report.value("acknowledged rows lost", stack.lost_rows(stack.settled()[0]), bar=0, unit="rows")
