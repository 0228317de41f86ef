#!/usr/bin/env python3
"""An outside scheduler: runs each line of its input as a job, on whichever node has room.

It needs a deployer's token for one stack, in SWARMCTL_TOKEN. Such a token sees no other stack's reservations, so
the scheduler offers a job to each node, and takes it back where it stays pending. The jobs' priority is negative,
so they give way to all ordinary tasks. SSL_CERT_FILE names a private CA.
"""

import argparse
import json
import os
import sys
import time
import urllib.error
import urllib.request
import uuid
from collections import deque
from typing import Any

RETRY_SECONDS: float = 5
ENDED: set[str] = {"complete", "failed", "rejected", "shutdown", "orphaned"}


def call(method: str, url: str, body: object = None) -> Any:
    headers = {"Authorization": f"Bearer {os.environ['SWARMCTL_TOKEN']}", "Content-Type": "application/json"}
    request = urllib.request.Request(url, json.dumps(body).encode() if body else None, headers, method=method)
    try:
        with urllib.request.urlopen(request, timeout=30) as response:
            return json.loads(response.read() or "null")
    except urllib.error.HTTPError as error:
        sys.exit(f"{method} {url}: {error.read().decode()}")


def job(options: argparse.Namespace, command: str, node: str) -> dict[str, Any]:
    cpus = {"NanoCPUs": round(options.cpus * 1e9)}
    return {
        "Name": f"{options.stack}_{uuid.uuid4().hex[:8]}",
        "Labels": {"com.docker.stack.namespace": options.stack, "com.swarmd.placement.priority": "-100"},
        "Mode": {"ReplicatedJob": {}},
        "TaskTemplate": {
            "ContainerSpec": {"Image": options.image, "Args": ["sh", "-c", command], "Init": True},
            "Resources": {"Reservations": cpus, "Limits": cpus},
            "RestartPolicy": {"Condition": "none"},
            "Placement": {"Constraints": [f"node.id=={node}"]},
        },
    }


def schedule(options: argparse.Namespace, queue: deque[str], offers: dict[str, tuple[str, str]]) -> bool:
    """`offers` has the command and the node of each job that exists. Returns whether all commands succeeded."""
    full_until: dict[str, float] = {}
    names: dict[str, str] = {}
    succeeded = True
    while queue or offers:
        # The API drops a time's trailing zeros, so the zone must not take part in the order.
        tasks = sorted(call("GET", f"{options.url}/tasks"), key=lambda task: task["CreatedAt"].rstrip("Z"))
        statuses = {task["ServiceID"]: task["Status"] for task in tasks}
        for service, (command, node) in list(offers.items()):
            status = statuses.get(service, {"State": "new"})
            if status["State"] in ENDED and status.get("Reason") != "preempted":
                print(f"{command}: {status['State']} on {names[node]}", flush=True)
                succeeded &= status["State"] == "complete"
            elif status["State"] == "pending" and "Reason" in status:
                queue.appendleft(command)
                full_until[node] = time.monotonic() + RETRY_SECONDS
            else:
                continue
            call("DELETE", f"{options.url}/services/{service}")
            del offers[service]
        for found in call("GET", f"{options.url}/nodes"):
            node = found["ID"]
            names[node] = found["Description"].get("Hostname", node)
            is_open = found["Status"]["State"] == "ready" and found["Spec"]["Availability"] == "active"
            if queue and is_open and full_until.get(node, 0) < time.monotonic():
                created = call("POST", f"{options.url}/services/create", job(options, queue[0], node))
                offers[created["ID"]] = (queue.popleft(), node)
        time.sleep(0.5)
    return succeeded


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--cpus", type=float, default=1, help="for each job")
    for name in ("url", "stack", "image"):
        parser.add_argument(name)
    options = parser.parse_args()
    if "SWARMCTL_TOKEN" not in os.environ:
        parser.error("set SWARMCTL_TOKEN to a token of `swarmctl token create --role deployer --stack STACK NAME`")
    offers: dict[str, tuple[str, str]] = {}
    try:
        sys.exit(0 if schedule(options, deque(filter(None, map(str.strip, sys.stdin))), offers) else 1)
    finally:
        for service in offers:
            call("DELETE", f"{options.url}/services/{service}")


if __name__ == "__main__":
    main()
