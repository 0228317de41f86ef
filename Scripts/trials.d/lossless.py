"""Rolling updates under load, with a server that exits at once on SIGTERM. No request may fail."""

import argparse
import json
import os
import subprocess
from typing import Any

from ground import HERE, Ground, Refused, now, wait_for
from report import Report

PYTHON = "/usr/bin/python3"
PORT = 8080
REPLICAS = 4
REQUESTS_PER_UPDATE = 2000


def swarmctl(ground: Ground, *words: object) -> None:
    status, _, error = ground.ctl(1, *words)
    if status != 0:
        raise Refused(status, error)


def update(ground: Ground, order: str) -> None:
    """Replaces every task, and returns when the old ones have stopped."""
    old = {task["ID"] for task in ground.tasks("web")}
    command = ["service", "update", "--detach", "--force", "--update-order", order, "web"]
    # The end of the previous update may change the service between the client's read and its write.
    wait_for(30, "the update to be accepted", lambda: ground.ctl(1, *command)[0] == 0)

    def is_done() -> bool:
        tasks = ground.ask(lambda api: api.get("/tasks", service="web"))
        running = {task["ID"] for task in tasks if task["Status"]["State"] == "running"}
        return len(running) == REPLICAS and not running & old

    wait_for(120, "the update to finish", is_done, 0.1)


def rolling_updates(report: Report, ground: Ground, options: argparse.Namespace) -> None:
    directories = [path for path in ("/usr", "/lib", "/lib64", HERE) if os.path.exists(path)]
    swarmctl(
        ground, "service", "create", "--detach", "--no-resolve-image", "--name", "web", "--replicas", REPLICAS,
        "--publish", f"{PORT}:80", "--ready-tcp", 80, "--ready-interval", "100ms", "--ready-timeout", "10s",
        "--update-parallelism", REPLICAS // 2, "--update-monitor", "1ms",
        *[f"--mount=type=bind,src={path},dst={path},readonly" for path in directories],
        "busybox:latest", PYTHON, "-IS", f"{HERE}/abrupt_server.py", 80,
    )  # fmt: skip
    ground.run_all(60, web=REPLICAS)
    # An update ends only when every node routes to its tasks.
    update(ground, "start-first")
    hosts = [ground.addresses[node] for node in ground.nodes]
    command = [ground.script, "client", PYTHON, f"{HERE}/traffic.py", "--pause=0.005", "--slow=300", str(PORT), *hosts]
    pipe = subprocess.PIPE
    with subprocess.Popen(command, env=ground.environment, stdin=pipe, stdout=pipe, text=True, bufsize=1) as traffic:
        assert traffic.stdin and traffic.stdout
        questions, answers = traffic.stdin, traffic.stdout

        def counts() -> Any:
            questions.write("\n")
            return json.loads(answers.readline())

        began = now()
        for number in range(options.count):
            update(ground, ("start-first", "stop-first")[number % 2])
        report.value("mean time of an update", (now() - began) / options.count)
        wanted = REQUESTS_PER_UPDATE * options.count
        deadline = now() + 10 * options.count
        # More updates, so that every counted request is sent during one.
        updates = options.count
        while sum(counts()["requests"].values()) < wanted and now() < deadline:
            update(ground, ("start-first", "stop-first")[updates % 2])
            updates += 1
        result = json.loads(traffic.communicate(timeout=60)[0])
    total = sum(result["requests"].values())
    report.note(f"{updates} updates, {total} requests {result['requests']}, {result['failed']} failed")
    if total < wanted:
        report.fault(f"only {total} of {wanted} requests were answered")
    for failure in result["failures"]:
        report.fault(f"a request failed: {failure}")
