"""A compressed year: deployments, replaced nodes and jumps of the daemons' clocks, beside a service that must answer.

Nobody repairs anything, so each command must succeed at its first attempt.
"""

import argparse
import atexit
import contextlib
import json
import os
import shutil
import statistics
import subprocess
import tempfile
import time
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

import census
import usage
from ground import HERE, WHO, Ground, Refused, Unix, now, wait_for
from light_traffic import requests_to
from report import Report

WEEKS, WEEKS_OF_QUARTER = 52, 13
DAY = 24 * 3600
PORT = 8080
STACKS_AT_ONCE = 9
# The daemons that live through the year. The worker runs the deployments.
LASTING = {1: "first manager", 2: "second manager", 4: "worker"}
WORKER = 4
GROWTH_MAX = 1.1
# A manager's memory rises until its first Raft snapshot. With fewer deployments, that comes after the first quarter.
DEPLOYMENTS_TO_JUDGE_MEMORY = 600
# Idle threads and connections come and go.
COUNT_SLACK = 5


def prepare(parser: argparse.ArgumentParser, options: argparse.Namespace) -> None:
    """Must come before the daemons start."""
    if options.engine != "ours" or options.lanes != 1 or options.nodes:
        parser.error("year takes no --engine, --lanes or --nodes")
    files = options.files = Path(tempfile.mkdtemp(prefix="trial-year-"))
    if not options.keep:
        atexit.register(shutil.rmtree, files)
    subprocess.run(["gcc", "-shared", "-fPIC", "-o", files / "clock.so", f"{HERE}/shifted-clock.c"], check=True)
    (files / "ahead").write_text("0")
    (files / "key").write_text("not a real key")
    options.shifted = ["env", f"LD_PRELOAD={files}/clock.so", f"CLOCK_SHIFT={files}/ahead"]
    os.environ["DAEMON_WRAP"] = " ".join([os.environ.get("DAEMON_WRAP", ""), *options.shifted])
    os.environ["DAEMON_ARGS"] = f"{os.environ.get('DAEMON_ARGS', '')} --metrics-addr {census.METRICS_ADDRESS}"


class Year:
    def __init__(self, ground: Ground, options: argparse.Namespace) -> None:
        self.ground, self.files, self.shifted = ground, options.files, options.shifted
        self.ahead = self.stacks = self.releases = 0
        # The nodes that are replaced next.
        self.passing = {"manager": 3, "worker": 5}

    def swarmctl(self, *words: object, node: int = 1) -> str:
        """The client has the daemons' date."""
        program = [f"{os.environ['SWARM_BIN']}/swarmctl", "--host", f"unix://{self.ground.socket_of(node)}"]
        command = [*self.shifted, *program, *map(str, words)]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300)
        if done.returncode != 0:
            raise Refused(done.returncode, f"{' '.join(map(str, words))}: {done.stdout}{done.stderr}")
        return done.stdout.strip()

    def jump(self, seconds: int) -> None:
        self.ahead += seconds
        (self.files / "next").write_text(str(self.ahead))
        (self.files / "next").replace(self.files / "ahead")

    def await_renewals(self) -> None:
        """The days before a certificate's end take seconds here, so the clocks wait for a renewal that is due."""
        for node in self.ground.alive:
            path = f"{self.ground.folder}/n{node}/data/swarm/certificates/swarm-node.pem"
            command = ["openssl", "x509", "-in", path, "-noout", "-checkend", str(self.ahead + 8 * DAY)]
            what = f"node {node} to renew its certificate"
            wait_for(120, what, lambda c=command: subprocess.run(c, capture_output=True).returncode == 0, 1)

    def create_residents(self) -> None:
        self.ground.network()
        create = ["service", "create", "--detach", "--no-resolve-image", "--network=app", "--stop-signal=KILL"]
        for node in LASTING:
            self.swarmctl("node", "update", "--label-add", "lasting=yes", f"node{node}")
        lasting, shell = "--constraint=node.labels.lasting==yes", ["busybox:latest", "sh", "-c"]
        checked = ["--health-cmd=true", "--health-interval=10s", f"--publish={PORT}:80"]
        self.swarmctl(*create, "--name=web", "--replicas=3", lasting, *checked, *shell, WHO)
        self.swarmctl(*create, "--name=agent", "--mode=global", *shell, "exec sleep 99999")
        worker = f"--constraint=node.hostname==node{WORKER}"
        self.swarmctl(*create, "--name=crash", worker, *shell, "echo failed; exit 1")
        job = ["--mode=replicated-job", "--label=com.swarmd.cron.schedule=@every 10s"]
        self.swarmctl(*create, "--name=cron", worker, *job, *shell, "echo ran")
        self.ground.run_all(120, web=3, agent=len(self.ground.alive))

    def deploy(self, stack: str, port: int, version: int, replicas: int = 1) -> None:
        service = {
            "image": "busybox:latest",
            "command": ["sh", "-c", f"echo version {version}; exec httpd -f -p 80 -h /www"],
            "stop_signal": "SIGKILL",
            "ports": [f"{port}:80"],
            "networks": ["default", "app"],
            "secrets": ["key"],
            "volumes": ["/scratch"],
            "deploy": {
                "replicas": replicas,
                "placement": {"constraints": [f"node.hostname==node{WORKER}"]},
                "update_config": {"parallelism": 0, "monitor": "1ms"},
            },
        }
        networks, secrets = {"app": {"external": True}}, {"key": {"file": "key"}}
        file = self.files / f"{stack}.yml"
        file.write_text(json.dumps({"services": {"site": service}, "networks": networks, "secrets": secrets}))
        self.swarmctl("stack", "deploy", "--wait", "--resolve-image=never", "--compose-file", file, stack)

    def preview(self, number: int) -> None:
        """Two deployments of a stack with new names, which is then removed. Followers leave without a goodbye."""
        stack = f"preview{number}"
        self.deploy(stack, 10000 + number % 20000, 1)
        with contextlib.ExitStack() as followers:
            for path in "/events", f"/services/{stack}_site/logs?follow=1&stdout=1":
                connection = followers.enter_context(contextlib.closing(Unix(self.ground.socket_of(1), 60)))
                connection.request("GET", path)
            self.swarmctl("service", "exec", f"{stack}_site", "nslookup", "-type=a", "web.")
            self.deploy(stack, 10000 + number % 20000, 2)
        self.swarmctl("stack", "rm", "--detach=false", stack)

    def release(self, count: int) -> None:
        """Deployments of the stack that stays, which also scale it up and down."""
        for _ in range(count):
            self.releases += 1
            self.deploy("shop", PORT + 1, self.releases, replicas=1 + self.releases % 2)

    def replace(self, role: str, crashes: bool) -> None:
        """A new machine joins, and then the old one goes."""
        ground, old, new = self.ground, self.passing[role], self.ground.size + 1
        ground.word("add", new)
        token = self.swarmctl("swarm", "join-token", "--quiet", role)
        address = f"--advertise-addr={ground.addresses[new]}"
        self.swarmctl("swarm", "join", "--token", token, address, f"{ground.addresses[1]}:2377", node=new)
        ground.size, self.passing[role] = new, new
        if role == "manager":
            ground.managers.append(new)
        ground.settled(120)
        ground.run_all(120, agent=len(ground.alive))
        if crashes:
            ground.kill(old)
        if role == "manager":
            self.swarmctl("node", "demote", f"node{old}")
            ground.managers.remove(old)
            wait_for(60, f"node {old} to be a worker", lambda: "ManagerStatus" not in ground.listed()[old], 0.5)
        if not crashes:
            wait_for(60, f"node {old} to know its role", lambda: not self.is_manager(old), 0.5)
            self.swarmctl("swarm", "leave", node=old)
            ground.kill(old)
        self.swarmctl("node", "rm", "--force", f"node{old}")

    def is_manager(self, node: int) -> bool:
        return bool(self.ground.api(node).get("/info")["Swarm"]["ControlAvailable"])

    def live(self, week: int, deployments: int) -> None:
        """The clocks jump a week ahead after the work. Once a quarter they are also set back during it."""
        previews = (deployments - deployments // 6) // 2
        with ThreadPoolExecutor(STACKS_AT_ONCE) as stacks, ThreadPoolExecutor(1) as machines:
            work: list[Future[None]] = [stacks.submit(self.release, deployments - 2 * previews)]
            work += [stacks.submit(self.preview, self.stacks + number) for number in range(previews)]
            self.stacks += previews
            if week % 4 == 2:
                work.append(machines.submit(self.replace, "worker", crashes=week % 8 == 2))
            if week % WEEKS_OF_QUARTER == 7:
                work.append(machines.submit(self.replace, "manager", crashes=week % 2 == 0))
            if week % WEEKS_OF_QUARTER == 4:
                time.sleep(2)
                self.jump(-1800)
            for part in work:
                part.result()
        self.await_renewals()
        self.jump(7 * DAY)

    def count_at_rest(self) -> dict[str, int]:
        def set_background(is_on: bool) -> None:
            self.swarmctl("service", "scale", "--detach", f"crash={int(is_on)}", "shop_site=1")
            label = f"com.swarmd.cron.suspend={json.dumps(not is_on)}"
            self.swarmctl("service", "update", "--detach", "--label-add", label, "cron")

        def count() -> dict[str, int]:
            found = {f"{name} of the swarm": value for name, value in census.of_swarm(self.ground).items()}
            for node, role in LASTING.items():
                found |= {f"{name}, {role}": value for name, value in census.of_node(self.ground, node).items()}
            return found

        set_background(False)
        time.sleep(10)
        # A health check that is under way adds to several counts, and its files may go while they are read.
        samples = [wait_for(60, "the counts", count, 1) for _ in range(2)]
        set_background(True)
        return {name: min(sample[name] for sample in samples) for name in samples[0]}


def judge_memory(report: Report, memory: dict[str, list[float]], limit: float | None) -> None:
    for name, weekly in memory.items():
        quarters = [statistics.mean(weekly[w : w + WEEKS_OF_QUARTER]) for w in range(0, WEEKS, WEEKS_OF_QUARTER)]
        report.note(f"memory by quarter, {name}: {' '.join(f'{mean:.1f}' for mean in quarters)} MiB")
        report.value(f"memory in the last quarter by the second, {name}", quarters[3] / quarters[1], limit, "x")
        if limit and quarters[3] > quarters[1] * limit:
            report.fault(f"memory keeps growing: {name}")


def judge_counts(report: Report, counts: list[dict[str, int]]) -> None:
    for name in counts[0]:
        text = f"{name}: {' '.join(str(quarter[name]) for quarter in counts)}"
        if counts[3][name] > counts[1][name] * GROWTH_MAX + COUNT_SLACK:
            report.fault(f"keeps growing: {text}")
        else:
            print(f"   {text}")


def year(report: Report, ground: Ground, options: argparse.Namespace) -> None:
    swarm, began = Year(ground, options), now()
    swarm.create_residents()
    swarm.deploy("shop", PORT + 1, 0)
    first_tasks = {task["ID"] for task in ground.tasks("web", timeout=30)}
    daemons = {node: ground.pid_of(node) for node in LASTING}
    pids = {role: daemons[node] for node, role in LASTING.items()}
    pids["worker's keeper"] = int(Path(f"/proc/{daemons[WORKER]}/root/run/swarmd/keeper.pid").read_text().split()[0])
    memory: dict[str, list[float]] = {name: [] for name in pids}
    counts: list[dict[str, int]] = []
    with requests_to(ground, list(LASTING), PORT) as requests:
        for week in range(1, WEEKS + 1):
            swarm.live(week, options.count * week // WEEKS - options.count * (week - 1) // WEEKS)
            for name, pid in pids.items():
                memory[name].append(usage.anonymous_mebibytes(pid))
            sizes = " ".join(f"{weekly[-1]:.1f}" for weekly in memory.values())
            print(f"== week {week} after {now() - began:.0f} s: {sizes} MiB", flush=True)
            if week % WEEKS_OF_QUARTER == 0:
                counts.append(swarm.count_at_rest())
                disks = " ".join(f"{census.disk_mebibytes(ground, node):.0f}" for node in LASTING)
                report.note(f"data directories after week {week}: {disks} MiB")
    ground.settled()
    failed = [request.error for request in requests if request.error]
    report.note(f"{2 * swarm.stacks + swarm.releases} deployments, {len(ground.dead)} replaced nodes, "
                f"{swarm.ahead / DAY:.0f} days and {len(requests)} requests in {now() - began:.0f} s")  # fmt: skip
    if failed:
        report.fault(f"{len(failed)} requests failed, the first with {failed[0]}")
    if {task["ID"] for task in ground.tasks("web", timeout=30)} != first_tasks:
        report.fault("a task of the unchanged service was replaced")
    nodes = ground.numbers()
    if any(task["NodeID"] not in nodes for task in ground.api(1).get("/tasks", service="agent")):
        report.fault("the global service still has tasks of removed nodes")
    judge_memory(report, memory, GROWTH_MAX if options.count >= DEPLOYMENTS_TO_JUDGE_MEMORY else None)
    judge_counts(report, counts)
