"""Fills one node for `Scripts/bench scale` and `capacity`, and prints samples as METRIC,ours,VALUE.

It runs in the network namespace of the engine, where the published ports are.
"""

import argparse
import http.client
import json
import os
import resource
import socket
import subprocess
import sys
import time
import urllib.parse
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import unix_http
import waiting

BATCH = 25
NETWORKS = 100
PORTS = 10_000
# Below the kernel's range for outgoing connections.
FIRST_PORT = 10_000
CLIENTS = 4_000
ADDRESS = "198.18.9.1"
SERVER = ["httpd", "-f", "-p", "80", "-h", "/etc"]


class Engine:
    """The daemon under test."""

    def __init__(self, path: str, pid: int) -> None:
        self.path = path
        self.pid = pid

    def connect(self) -> socket.socket:
        return unix_http.connect(self.path, 120)

    def open(self, method: str, target: str, body: Any = None) -> http.client.HTTPResponse:
        connection = unix_http.Connection(self.path, 120)
        text = None if body is None else json.dumps(body)
        connection.request(method, target, text, {"Content-Type": "application/json", "Connection": "close"})
        response = connection.getresponse()
        if response.status >= 400:
            sys.exit(f"{method} {target}: {response.status} {response.read().decode()}")
        return response

    def ask(self, method: str, target: str, body: Any = None) -> Any:
        return json.loads(self.open(method, target, body).read() or b"null")

    def running(self) -> list[Any]:
        return [task for task in self.ask("GET", "/tasks") if task["Status"]["State"] == "running"]

    def processes(self) -> list[int]:
        """The daemon, and its keeper if it has one."""
        keeper = Path(f"/proc/{self.pid}/root/run/swarmd/keeper.pid")
        return [self.pid, int(keeper.read_text())] if keeper.exists() else [self.pid]

    def cpu_ms(self) -> float:
        """User and system time of all threads, from the process's CPU clock (clock_getcpuclockid(3))."""
        return sum(time.clock_gettime(~pid << 3 | 2) for pid in self.processes()) * 1000

    def memory_mib(self, field: str) -> float:
        # The keeper's file-backed pages are the daemon's.
        pids = self.processes() if field == "RssAnon" else [self.pid]
        lines = [line for pid in pids for line in Path(f"/proc/{pid}/status").read_text().splitlines()]
        return sum(int(line.split()[1]) for line in lines if line.startswith(field + ":")) / 1024

    def wait_until_idle(self) -> None:
        def is_idle() -> bool:
            before = self.cpu_ms()
            time.sleep(0.25)
            return self.cpu_ms() - before < 10

        wait_for("the daemon to become idle", is_idle, pause=0)


def sample(metric: str, value: float) -> None:
    print(f"{metric},ours,{value:.2f}", flush=True)


def say(text: str) -> None:
    print("== " + text, file=sys.stderr, flush=True)


wait_for = partial(waiting.wait_for, seconds=600, pause=1)


def service(name: str, network: str, replicas: int, ports: range = range(0)) -> dict[str, Any]:
    return {
        "Name": name,
        "Mode": {"Replicated": {"Replicas": replicas}},
        "TaskTemplate": {
            "ContainerSpec": {"Image": "busybox:latest", "Args": SERVER, "StopSignal": "SIGKILL"},
            "Networks": [{"Target": network}],
        },
        "EndpointSpec": {"Ports": [{"PublishedPort": port, "TargetPort": 80} for port in ports]},
    }


def create_large_service(engine: Engine) -> None:
    network = {"Name": "large", "Driver": "overlay", "IPAM": {"Config": [{"Subnet": "10.200.0.0/20"}]}}
    engine.ask("POST", "/networks/create", network)
    engine.ask("POST", "/services/create", service("large", "large", 0))


def resize(engine: Engine, replicas: int) -> None:
    current = engine.ask("GET", "/services/large")
    current["Spec"]["Mode"]["Replicated"]["Replicas"] = replicas
    engine.ask("POST", f"/services/large/update?version={current['Version']['Index']}", current["Spec"])


def grow(engine: Engine, start: int, end: int) -> float:
    """Scales the large service and returns the daemon's CPU time for each new task, in milliseconds.

    It waits by events, because a list of tasks costs the daemon more the more tasks there are.
    """
    filters = urllib.parse.quote(json.dumps({"type": ["container"], "event": ["start"]}))
    engine.wait_until_idle()
    with engine.open("GET", "/events?filters=" + filters) as events:
        before = engine.cpu_ms()
        resize(engine, end)
        for _ in range(start, end):
            if not events.readline():
                sys.exit("the event stream ended early")
    engine.wait_until_idle()
    cost = (engine.cpu_ms() - before) / (end - start)
    if len(engine.running()) != end:
        sys.exit(f"{end} tasks were started, but not all of them run")
    say(f"tasks {start + 1} to {end}: {cost:.1f} ms each")
    return cost


def sample_memory(engine: Engine, suffix: str) -> None:
    sample("scale-anon-" + suffix, engine.memory_mib("RssAnon"))
    sample("scale-file-" + suffix, engine.memory_mib("RssFile"))


def measure_scale(engine: Engine, tasks: int) -> None:
    create_large_service(engine)
    # These also pay what a daemon pays only once, which would make the first 25 tasks look more expensive.
    grow(engine, 0, 10)
    sample_memory(engine, "10")
    resize(engine, 0)
    wait_for("the first tasks to be removed", lambda: not engine.ask("GET", "/containers/json?all=1"), pause=0.1)
    first = grow(engine, 0, BATCH)
    grow(engine, BATCH, tasks - BATCH)
    last = grow(engine, tasks - BATCH, tasks)
    sample("scale-cpu-first", first)
    sample("scale-cpu-last", last)
    sample("scale-cpu-ratio", last / first)
    sample_memory(engine, "full")


def answers(port: int) -> bool:
    try:
        with socket.create_connection((ADDRESS, port), timeout=5) as peer:
            peer.sendall(b"GET /passwd HTTP/1.0\r\n\r\n")
            return b" 200 " in peer.recv(100)
    except OSError:
        return False


def check_networks(engine: Engine) -> None:
    """One task of each service reaches its service by name."""
    for identifier, task in {task["ServiceID"]: task for task in engine.running()}.items():
        name = engine.ask("GET", "/services/" + identifier)["Spec"]["Name"]
        namespace = f"--net=/proc/{task['Status']['ContainerStatus']['PID']}/ns/net"
        script = 'curl -sf -m 5 "http://$(dig +short +time=5 @127.0.0.11 "$0")/passwd"'
        command = ["nsenter", namespace, "sh", "-c", script, name]
        if subprocess.run(command, capture_output=True, check=False).returncode:
            sys.exit(f"a task of {name} cannot reach its service by name")


def verify(engine: Engine, tasks: int, is_measured: bool = False) -> None:
    """Checks tasks, ports, networks and a new task while all the API clients are connected."""
    wait_for(f"{tasks} tasks to run", lambda: len(engine.running()) == tasks)
    pids = sorted(task["Status"]["ContainerStatus"]["PID"] for task in engine.running())
    record = Path(engine.path).with_name("task-pids")
    if is_measured:
        record.write_text(str(pids))
    elif record.read_text() != str(pids) or not all(os.path.exists(f"/proc/{pid}") for pid in pids):
        sys.exit("the restart replaced tasks")
    wait_for("the last port", lambda: answers(FIRST_PORT + PORTS - 1), seconds=120)
    engine.wait_until_idle()
    before = engine.memory_mib("RssAnon")
    filters = urllib.parse.quote(json.dumps({"type": ["service"]}))
    clients = [engine.connect() for _ in range(CLIENTS)]
    for client in clients:
        client.sendall(f"GET /events?filters={filters} HTTP/1.1\r\nHost: engine\r\n\r\n".encode())
    if not all(client.recv(4096).startswith(b"HTTP/1.1 200") for client in clients):
        sys.exit(f"not all of {CLIENTS} clients were served")
    if is_measured:
        sample("capacity-anon", engine.memory_mib("RssAnon"))
        sample("capacity-client", (engine.memory_mib("RssAnon") - before) * 1024 / CLIENTS)
        sample("capacity-descriptors", len(os.listdir(f"/proc/{engine.pid}/fd")))
    for port in range(FIRST_PORT, FIRST_PORT + PORTS):
        if not answers(port):
            sys.exit(f"published port {port} does not answer")
    check_networks(engine)
    engine.ask("POST", "/services/create", service("extra", "large", 1))
    if not all(b'"extra"' in client.recv(4096) for client in clients):
        sys.exit("a client did not receive the event of a new service")
    wait_for("one more task", lambda: len(engine.running()) == tasks + 1, seconds=60)
    engine.ask("DELETE", "/services/extra")
    wait_for("its removal", lambda: len(engine.running()) == tasks, seconds=60)
    say(f"{tasks} tasks, {NETWORKS} networks, {PORTS} ports and {CLIENTS} clients work")


def measure_capacity(engine: Engine, tasks: int) -> None:
    if not engine.ask("GET", "/services"):
        create_large_service(engine)
    resize(engine, tasks - NETWORKS)
    share = PORTS // NETWORKS
    for index in range(NETWORKS):
        name, first = f"small{index}", FIRST_PORT + index * share
        engine.ask("POST", "/networks/create", {"Name": name + "-net", "Driver": "overlay"})
        engine.ask("POST", "/services/create", service(name, name + "-net", 1, range(first, first + share)))

    def is_complete() -> bool:
        running = engine.running()
        return len(running) == tasks and len({task["ServiceID"] for task in running}) == NETWORKS + 1

    wait_for("every service to run", is_complete, pause=3)
    verify(engine, tasks, is_measured=True)


def remove(engine: Engine, _tasks: int) -> None:
    for item in engine.ask("GET", "/services"):
        engine.ask("DELETE", "/services/" + item["ID"])
    wait_for("the tasks to be removed", lambda: not engine.ask("GET", "/tasks"))
    for item in engine.ask("GET", "/networks"):
        if item["Name"].startswith(("large", "small")):
            engine.ask("DELETE", "/networks/" + item["Id"])


def main() -> None:
    steps: dict[str, Callable[[Engine, int], None]] = {
        "scale": measure_scale,
        "capacity": measure_capacity,
        "verify": verify,
        "remove": remove,
    }
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("step", choices=steps)
    parser.add_argument("--socket", required=True)
    parser.add_argument("--pid", type=int, required=True)
    parser.add_argument("--tasks", type=int, required=True)
    arguments = parser.parse_args()
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    steps[arguments.step](Engine(arguments.socket, arguments.pid), arguments.tasks)


if __name__ == "__main__":
    main()
