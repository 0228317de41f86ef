"""endpoints.py SMALL-DIR LARGE-DIR SERVICES ROUNDS: the cost of one endpoint change in two clusters.

Each directory belongs to a running Scripts/cluster of a manager and a worker. One cluster gets 10 services and the
other SERVICES, all on one network. Each service has a virtual IP and an endpoint, so both nodes hold rules and DNS
records for all of them.

The endpoint that changes is a task on the worker. This program answers the task's HTTP readiness probe, and fails or
passes it in turn. The time runs from that response to the nftables commit on the manager. It includes the status
report, the Raft commit and the assignment. The CPU time is that of both daemons from one change to the next, so it also
includes one probe, the planner and the worker's copy of its assignment.

A second measurement scales a service from 0 tasks to 1 and back, which adds the API request and address allocation.
"""

import concurrent.futures
import ctypes
import json
import os
import pathlib
import socket
import statistics
import sys
import threading
import time
from collections.abc import Callable
from typing import Any, TypeVar

from unix_http import Connection
from waiting import wait_for

SMALL = 10
CHANGES_PER_ROUND = 12  # even, so that a round ends with a ready task
SCALINGS_PER_ROUND = 3
PROBE_PORT = 8080
GOAL = 1.5
# The test bed's outside host. It has no probe, so nothing is sent to it.
OUTSIDE_ADDRESS = "198.18.0.200"
CLONE_NEWNET = 0x40000000
NETLINK_NETFILTER, NFNLGRP_NFTABLES = 12, 7

libc = ctypes.CDLL(None, use_errno=True)
Value = TypeVar("Value")


def in_namespace(path: str, make: Callable[[], Value]) -> Value:
    """Calls `make` on a thread that has entered the network namespace."""

    def run() -> Value:
        with open(path, "rb") as namespace:
            if libc.setns(namespace.fileno(), CLONE_NEWNET) != 0:
                raise OSError(ctypes.get_errno(), f"cannot enter {path}")
        return make()

    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        return thread.submit(run).result()


class Node:
    def __init__(self, directory: pathlib.Path) -> None:
        self.socket_path = str(directory / "swarmd.sock")
        self.pid = int((directory / "swarmd.pid").read_text())

    def request(self, method: str, target: str, document: Any = None) -> Any:
        connection = Connection(self.socket_path, 120)
        body = None if document is None else json.dumps(document)
        connection.request(method, target, body, {"Content-Type": "application/json"})
        response = connection.getresponse()
        result = json.loads(response.read() or b"null")
        connection.close()
        if response.status >= 400:
            raise SystemExit(f"{method} {target}: {response.status} {result}")
        return result

    def cpu_seconds(self) -> float:
        """Of the daemon and its keeper."""
        keeper = int(pathlib.Path(f"/proc/{self.pid}/root/run/swarmd/keeper.pid").read_text())
        clock, total = ctypes.c_int(), 0.0
        for pid in (self.pid, keeper):
            if libc.clock_getcpuclockid(pid, ctypes.byref(clock)) != 0:
                raise SystemExit(f"process {pid} has ended")
            total += time.clock_gettime(clock.value)
        return total

    def running_pid(self, service: str) -> int:
        """The process of the service's running container on this node, or 0."""
        for container in self.request("GET", "/containers/json"):
            if container["Labels"].get("com.docker.swarm.service.name") == service:
                return int(self.request("GET", f"/containers/{container['Id']}/json")["State"]["Pid"])
        return 0


class Balancer:
    """Receives the nftables notifications of one network's namespace."""

    def __init__(self, node: Node, network: str) -> None:
        path = f"/proc/{node.pid}/root/run/swarmd/network/networks/{network}"
        self.events = in_namespace(path, lambda: socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER))
        self.events.bind((0, 1 << (NFNLGRP_NFTABLES - 1)))

    def discard_events(self) -> None:
        self.events.setblocking(False)
        try:
            while True:
                self.events.recv(1 << 16)
        except BlockingIOError:
            pass

    def wait_for_commit(self) -> None:
        self.events.settimeout(60)
        self.events.recv(1 << 16)


class ProbeServer:
    """Answers readiness probes inside a task's namespace. They pass, unless a caller holds `turn` and answers them."""

    def __init__(self, pid: int) -> None:
        self.listener = in_namespace(f"/proc/{pid}/ns/net", lambda: socket.create_server(("", PROBE_PORT)))
        self.listener.settimeout(60)
        self.turn = threading.Lock()
        threading.Thread(target=self.pass_probes, daemon=True).start()

    def pass_probes(self) -> None:
        while True:
            with self.turn:
                self.answer(self.next_probe(), is_ready=True)
            time.sleep(0.01)

    def next_probe(self) -> socket.socket:
        connection, _ = self.listener.accept()
        connection.recv(4096)
        return connection

    @staticmethod
    def answer(connection: socket.socket, is_ready: bool) -> None:
        with connection:
            status = b"200 OK" if is_ready else b"503 Service Unavailable"
            connection.sendall(b"HTTP/1.1 " + status + b"\r\nContent-Length: 0\r\n\r\n")


class Cluster:
    def __init__(self, directory: str, services: int) -> None:
        self.manager, self.worker = (Node(pathlib.Path(directory, name)) for name in ("n1", "n2"))
        self.samples: dict[str, list[float]] = {"time": [], "cpu": [], "scale": []}
        network = {"Name": "bench", "Driver": "overlay", "IPAM": {"Config": [{"Subnet": "10.64.0.0/16"}]}}
        network_id = self.manager.request("POST", "/networks/create", network)["Id"]
        outside = {"com.swarmd.external.addresses": OUTSIDE_ADDRESS}
        with concurrent.futures.ThreadPoolExecutor(16) as clients:
            list(clients.map(lambda number: self.create(f"filler{number}", 0, "worker", outside), range(services - 3)))
        probe = {"http": f"{PROBE_PORT}/", "interval": "250ms", "failures": "1"}
        self.create("probed", 1, "worker", {f"com.swarmd.ready.{key}": value for key, value in probe.items()})
        self.create("client", 1, "manager", {})
        self.create("scaled", 0, "worker", {})
        self.probes = ProbeServer(wait_for("the probed task", lambda: self.worker.running_pid("probed")))
        wait_for("the tasks to run", lambda: self.task_states("probed") == self.task_states("client") == ["running"])
        self.balancer = Balancer(self.manager, network_id)

    def create(self, name: str, replicas: int, role: str, labels: dict[str, str]) -> None:
        template = {
            "ContainerSpec": {"Image": "busybox:latest", "Args": ["sleep", "1000000"], "StopSignal": "SIGKILL"},
            "Networks": [{"Target": "bench"}],
            "Placement": {"Constraints": [f"node.role=={role}"]},
        }
        mode = {"Replicated": {"Replicas": replicas}}
        spec = {"Name": name, "Labels": labels, "TaskTemplate": template, "Mode": mode}
        self.manager.request("POST", "/services/create", spec)

    def task_states(self, service: str) -> list[str]:
        tasks = self.manager.request("GET", '/tasks?filters={"service":["' + service + '"]}')
        return [task["Status"]["State"] for task in tasks]

    def cpu_seconds(self) -> float:
        return self.manager.cpu_seconds() + self.worker.cpu_seconds()

    def change_endpoint(self) -> None:
        with self.probes.turn:
            probe = self.probes.next_probe()
            for change in range(CHANGES_PER_ROUND):
                self.balancer.discard_events()
                cpu, start = self.cpu_seconds(), time.perf_counter()
                self.probes.answer(probe, is_ready=change % 2 == 1)
                self.balancer.wait_for_commit()
                self.samples["time"].append(time.perf_counter() - start)
                probe = self.probes.next_probe()
                self.samples["cpu"].append(self.cpu_seconds() - cpu)
            self.probes.answer(probe, is_ready=True)

    def scale(self) -> None:
        """Waits for the kernel and then for a fixed time, because polling the API would add to the CPU time."""
        for _ in range(SCALINGS_PER_ROUND):
            cpu = self.cpu_seconds()
            for replicas in (1, 0):
                service = self.manager.request("GET", "/services/scaled")
                service["Spec"]["Mode"]["Replicated"]["Replicas"] = replicas
                self.balancer.discard_events()
                target = f"/services/{service['ID']}/update?version={service['Version']['Index']}"
                self.manager.request("POST", target, service["Spec"])
                self.balancer.wait_for_commit()
                time.sleep(0.3)
            wait_for("the task's removal", lambda: not self.task_states("scaled"))
            self.samples["scale"].append(self.cpu_seconds() - cpu)


def main() -> int:
    services, rounds = int(sys.argv[3]), int(sys.argv[4])
    small, large = Cluster(sys.argv[1], SMALL), Cluster(sys.argv[2], services)
    # The first round only warms up.
    for number in range(rounds + 1):
        for cluster in (small, large) if number % 2 else (large, small):
            cluster.change_endpoint()
            cluster.scale()
            if number == 0:
                cluster.samples = {key: [] for key in cluster.samples}
    print(f"medians of {rounds} rounds, load {os.getloadavg()[0]:.2f}")
    print(f"{'services':<44}{SMALL:>8}{services:>8}   ratio")
    has_failed = False
    for key, title in (
        ("time", "endpoint change, until another node has it"),
        ("cpu", "endpoint change, CPU of both daemons"),
        ("scale", "scale up and down, CPU of both daemons"),
    ):
        few, many = (statistics.median(cluster.samples[key]) * 1000 for cluster in (small, large))
        verdict = "" if key == "scale" else "pass" if many <= GOAL * few else "FAIL"
        has_failed = has_failed or verdict == "FAIL"
        print(f"{title:<44}{few:8.2f}{many:8.2f} ms {many / few:5.2f} {verdict}")
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
