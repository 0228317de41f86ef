"""What a replaced task costs the daemon of its own node, and those of the workers that only route to it."""

import argparse
import contextlib
from statistics import median

from event_stream import EventStream
from ground import Ground
from report import Report
from usage import Meter, daemons, idle_shares
from wide_service import WebService, find_leader, wait_for_count, workers

REPLACED = 10
HOLDERS_MAX = 4
PORT = 8081


def replacement_costs(ground: Ground, service: WebService, holders: list[int]) -> dict[int, float]:
    """Milliseconds a task by node, between the first and the tenth start of an update, which then goes on."""
    idle = idle_shares(ground)
    with contextlib.ExitStack() as stack:
        streams = [
            stack.enter_context(contextlib.closing(EventStream(ground, node, type="container", event="start")))
            for node in holders
        ]

        def started() -> int:
            return sum(len(stream.events) for stream in streams)

        service.start_update()
        wait_for_count(1, "tasks were replaced", started, 0.02)
        meter, before = Meter(daemons(ground)), started()
        wait_for_count(REPLACED, "tasks were replaced", started, 0.02)
        return {node: cost / (started() - before) for node, cost in meter.milliseconds_above(idle).items()}


def measure(report: Report, ground: Ground, label: str, tasks: int, holders: list[int]) -> float:
    """Returns a bystander's cost. Bystanders are on the same networks, through their tasks of the wide service."""
    leader = find_leader(ground)
    service = WebService(ground, f"held{tasks}", tasks, PORT)
    service.create(avoiding=[node for node in ground.alive if node not in holders])
    try:
        service.wait_for_tasks()
        costs = replacement_costs(ground, service, holders)
        other = median(costs[node] for node in workers(ground) if node not in holders)
        # For each task, all holders but one are bystanders too.
        own = sum(costs[node] for node in holders) - other * (len(holders) - 1)
        for who, cost in ("a bystander", other), ("its own node", own), ("the leader", costs[leader]):
            report.value(f"{label}: CPU a task above idle, {who}", cost, unit="ms")
        report.value(f"{label}: a bystander against the task's own node", other / own, 0.1, "times")
        return other
    finally:
        service.remove(holders)


def bystander(report: Report, ground: Ground, options: argparse.Namespace) -> None:
    measure(report, ground, "bystander", REPLACED, workers(ground)[:1])


def crowd(report: Report, ground: Ground, options: argparse.Namespace) -> None:
    holders = workers(ground)[:-1][:HOLDERS_MAX]
    few, many = (measure(report, ground, f"crowd of {tasks}", tasks, holders) for tasks in (REPLACED, options.tasks))
    report.value(f"crowd: a bystander with {options.tasks} tasks against {REPLACED}", many / few, 1.25, "times")
