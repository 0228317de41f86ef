"""The phases of the trial of many nodes. A phase that fails says how far it got, and the next one still runs."""

import argparse
import contextlib
import os
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import StatisticsError, median
from typing import Any

import bystanders
import usage
from alarms import Alarms, elections
from frozen_leader import BASELINE_NODES, freeze
from ground import Ground, Late, Refused, now, stamp, wait_for
from light_traffic import Request, requests_to
from report import Report
from wide_service import STALL_SECONDS, WebService, find_leader, has_mesh, make_networks, wait_for_count, workers

PORT = 8080
CALM_SECONDS = 5
FAILURES = (Late, Refused, OSError, subprocess.SubprocessError, StatisticsError)


def web(ground: Ground) -> WebService:
    return WebService(ground, "web", 2 * len(ground.alive), PORT)


def traffic(ground: Ground, nodes: list[int]) -> contextlib.AbstractContextManager[list[Request]]:
    return requests_to(ground, nodes, PORT) if has_mesh(ground) else contextlib.nullcontext([])


def last_start(tasks: list[Any]) -> float:
    return max(stamp(task["Status"]["Timestamp"]) for task in tasks)


def joins(report: Report, ground: Ground, options: argparse.Namespace) -> None:
    token = ground.ask(lambda api: api.get("/swarm"), 30)["JoinTokens"]["Worker"]
    request = {"ListenAddr": "0.0.0.0:2377", "RemoteAddrs": [f"{ground.addresses[1]}:2377"], "JoinToken": token}
    ready = set(ground.listed())

    def join(node: int) -> str:
        try:
            ground.api(node, STALL_SECONDS).post("/swarm/join", request | {"AdvertiseAddr": ground.addresses[node]})
            return ""
        except (OSError, Refused) as error:
            return str(error)

    def count_ready() -> int:
        nodes = ground.ask(lambda api: api.get("/nodes"), 30)
        names = {node["Description"].get("Hostname") for node in nodes if node["Status"]["State"] == "ready"}
        ready.update(node for node in ground.nodes if f"node{node}" in names)
        return len(ready)

    joining, began = [node for node in workers(ground) if node not in ready], now()
    if not joining:
        return
    with ThreadPoolExecutor(len(joining)) as pool:
        failed = {node: error for node, error in zip(joining, pool.map(join, joining), strict=True) if error}
    report.value("joins: failed", len(failed), unit="joins")
    if failed:
        report.fault(f"joins: nodes {list(failed)} failed, and try again in turn: {sorted(set(failed.values()))[:3]}")
    deadline = now() + STALL_SECONDS
    for node in failed:
        if now() < deadline:
            join(node)
    try:
        wait_for_count(ground.size, "nodes are Ready", count_ready, 0.5)
        report.value(f"joins: until {len(joining)} workers are Ready", now() - began)
    except Late as error:
        report.fault(f"joins: {error}; the trial goes on without the others")
        ground.dead |= set(joining) - ready
        ground.word("kill", *ground.dead)


def idle(report: Report, ground: Ground, options: argparse.Namespace) -> None:
    groups = {"median worker": workers(ground), "leader": [find_leader(ground)]}
    daemons = usage.daemons(ground)
    programs = {"daemon": daemons} | {name: usage.children(daemons, name) for name in ("containerd", "swarm-keeper")}
    usage.wait_until_steady(ground)
    meters = {name: usage.Meter(pids) for name, pids in programs.items() if pids.keys() == daemons.keys()}
    time.sleep(options.seconds or 30)
    for name, meter in meters.items():
        shares = meter.shares()
        for who, nodes in groups.items():
            report.value(f"idle: CPU, {who}'s {name}", 100 * median(shares[node] for node in nodes), unit="%")
            memory = median(usage.anonymous_mebibytes(meter.pids[node]) for node in nodes)
            report.value(f"idle: anonymous memory, {who}'s {name}", memory, unit="MiB")


def wide_service(report: Report, ground: Ground, options: argparse.Namespace) -> None:
    service, began = web(ground), time.time()
    service.create()
    report.value(f"service: until {service.replicas} tasks run", last_start(service.wait_for_tasks()) - began)


def update(report: Report, ground: Ground, options: argparse.Namespace) -> None:
    service, leader = web(ground), find_leader(ground)
    old = {task["ID"] for task in service.running()}
    at_rest = usage.idle_shares(ground)
    with traffic(ground, ground.alive) as requests:
        meter, began = usage.Meter(usage.daemons(ground)), time.time()
        service.start_update(options.parallelism)
        try:
            tasks = service.wait_for_tasks(lambda task: task["ID"] not in old, every=5)
        except Late as error:
            report.fault(f"update: {error}")
        else:
            report.value(f"update: until {len(tasks)} new tasks run", last_start(tasks) - began)
            for kind, baseline in ("in all", {}), ("above idle", at_rest):
                costs = meter.milliseconds_above(baseline)
                worker = median(costs[node] for node in workers(ground))
                for who, cost in ("median worker", worker), ("leader", costs[leader]):
                    report.value(f"update: CPU a task {kind}, {who}", cost / len(tasks), unit="ms")
    errors = [request.error for request in requests if request.error]
    if requests:
        report.value(f"update: failed of {len(requests)} requests", len(errors), unit="requests")
        report.value("update: slowest request", max(request.seconds for request in requests))
    if errors:
        report.fault(f"update: requests failed, first {errors[:3]}")


def loss(report: Report, ground: Ground, options: argparse.Namespace) -> None:
    service = web(ground)
    lost = [find_leader(ground), *workers(ground)[-max(1, round(len(workers(ground)) / 6)) :]]
    survivors = [node for node in ground.alive if node not in lost]
    lost_ids = {ground.api(node, 30).get("/info")["Swarm"]["NodeID"] for node in lost}
    report.note(f"loss: nodes {lost} crash, of which the first leads")
    with traffic(ground, survivors) as requests:
        # The links go first, so that the start of the script is not measured.
        commands = "".join(f"link set p-node{node} down\n" for node in lost)
        began, since = now(), time.time()
        subprocess.run(["ip", "-n", f"{ground.name}-lan", "-batch", "-"], input=commands, text=True, check=True)
        ground.dead.update(lost)
        ground.word("kill", *lost)
        try:
            later = wait_for(STALL_SECONDS, "a leader", lambda: [t for t in elections(ground).values() if t > since], 1)
            report.value("loss: until a new leader", min(later) - since)
            tasks = service.wait_for_tasks(lambda task: task["NodeID"] not in lost_ids)
            report.value("loss: until the replicas are back", max(0, last_start(tasks) - since))
            wait_for(60, "requests to succeed", lambda: is_calm(requests), 1)
        except Late as error:
            report.fault(f"loss: {error}")
        ended = now()
    if requests:
        report_recovery(report, requests, began, ended)


def is_calm(requests: list[Request]) -> bool:
    return all(request.began < now() - CALM_SECONDS for request in requests if request.error)


def report_recovery(report: Report, requests: list[Request], began: float, ended: float) -> None:
    failed = [request.began for request in requests if request.error]
    # A connection to a dead task may reach another when its first packet is sent again, a second later.
    slow = [request.began for request in requests if request.seconds > 1]
    report.value(f"loss: failed of {len(requests)} requests", len(failed), unit="requests")
    for what, times in ("fails", failed), ("fails or takes over 1 s", failed + slow):
        last = max([began, *times])
        report.value(f"loss: until no request {what}", None if times and last > ended - CALM_SECONDS else last - began)


PHASES = {
    "joins": joins,
    "idle": idle,
    "service": wide_service,
    "update": update,
    "bystander": bystanders.bystander,
    "crowd": bystanders.crowd,
    "loss": loss,
}
# The phase freeze needs a measurement from before most nodes have joined, so `wide` runs it.
NAMES = ["joins", "idle", "freeze", "service", "update", "bystander", "crowd", "loss"]


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--phases", help=f"wide: some of {','.join(NAMES)}; idle lasts 30 s (--seconds)")
    parser.add_argument("--parallelism", type=int, help="wide: tasks that the phase update replaces at once")
    parser.add_argument("--tasks", type=int, help="wide: adds the phase crowd, with a service of this many tasks")


def prepare(parser: argparse.ArgumentParser, options: argparse.Namespace) -> None:
    """Checks the options before the cluster starts, and adds the phases that the chosen ones need."""
    chosen = set(options.phases.split(",")) if options.phases else set(NAMES) - {"crowd", "freeze"}
    if not chosen <= set(NAMES):
        parser.error(f"--phases wants some of {','.join(NAMES)}")
    if options.nodes is not None and not 5 <= options.nodes <= 100:
        parser.error("wide wants --nodes from 5 to 100")
    if options.tasks is not None:
        chosen.add("crowd")
    if "crowd" in chosen and (options.tasks or 0) <= bystanders.REPLACED:
        parser.error(f"the phase crowd wants --tasks above {bystanders.REPLACED}")
    if chosen - {"joins", "idle", "freeze"}:
        chosen.add("service")
    options.phases = [name for name in NAMES if name in chosen | {"joins"}]
    # Neither engine asks a registry about the local image.
    os.environ["DOCKER_SERVICE_PREFER_OFFLINE_IMAGE"] = "1"


def neighbour_overflows() -> int:
    """How often the table that all namespaces share was full. Only the machine's first namespace shows that."""
    path = Path("/proc/net/stat/arp_cache")
    return sum(int(row.split()[-1], 16) for row in path.read_text().splitlines()[1:]) if path.exists() else 0


def grow(report: Report, ground: Ground, size: int) -> None:
    """Starts more nodes, and gives the managers together at least a third of the CPU while all nodes are busy."""
    if size <= ground.size:
        return
    added, ground.size = range(ground.size + 1, size + 1), size
    ground.word("add", *added, timeout=15 * size)
    weight = len(workers(ground)) / 2 / len(ground.managers)
    if weight > 1:
        for node in ground.managers:
            usage.set_cpu_weight(ground, node, weight)
        report.note(
            "managers may get a third of the CPU, as if on their own machines: "
            f"each one's cgroup has {weight:.1f} times a worker's weight"
        )


def wide(report: Report, ground: Ground, options: argparse.Namespace) -> None:
    """`ground` has only its managers yet."""
    if not has_mesh(ground):
        report.note("skipped, because Docker needs IPVS for them: virtual IPs, published ports and all requests")
    overflows = neighbour_overflows()
    make_networks(ground)
    alarms = Alarms(ground)
    if "freeze" in options.phases:
        grow(report, ground, BASELINE_NODES)
        joins(report, ground, options)
        baseline = freeze(report, ground, alarms)
    grow(report, ground, options.nodes)
    for name in options.phases:
        print(f"== wide: {name}, {len(ground.alive)} nodes", flush=True)
        try:
            if name == "freeze":
                ratio = freeze(report, ground, alarms) / baseline
                report.value(f"freeze: {len(ground.alive)} nodes against {BASELINE_NODES}", ratio, 2, "times")
                continue
            PHASES[name](report, ground, options)
        except FAILURES as error:
            report.fault(f"{name} did not end: {error}")
        alarms.check(report, name, expected_elections=int(name == "loss"))
    if neighbour_overflows() > overflows:
        report.note("the kernel's table of neighbours overflowed, so the test bed itself has dropped packets")
