"""The services of the wide trial: tiny web servers, watched with few and cheap requests."""

import contextlib
import os
import time
from collections.abc import Callable, Sequence
from typing import Any

from ground import Api, Ground, Late, Refused, now, service, wait_for

STALL_SECONDS = 150


def workers(ground: Ground) -> list[int]:
    return [node for node in ground.alive if node not in ground.managers]


def find_leader(ground: Ground) -> int:
    """Also in an overloaded swarm, which answers slowly and whose nodes are not all Ready."""

    def leaders() -> list[Any]:
        managers = ground.ask(lambda api: api.get("/nodes", role="manager"), 30)
        return [node for node in managers if node.get("ManagerStatus", {}).get("Leader")]

    return int(wait_for(STALL_SECONDS, "a leader", leaders, 1)[0]["Description"]["Hostname"].removeprefix("node"))


def has_mesh(ground: Ground) -> bool:
    return ground.engine == "ours" or os.path.exists("/proc/net/ip_vs")


def wait_for_count(wanted: int, what: str, count: Callable[[], int], every: float) -> None:
    """Waits for as long as the count keeps rising."""
    best, deadline = 0, now() + STALL_SECONDS
    while now() < deadline:
        with contextlib.suppress(OSError, Refused):
            found = count()
            if found >= wanted:
                return
            if found > best:
                best, deadline = found, now() + STALL_SECONDS
        time.sleep(every)
    raise Late(f"{best} of {wanted} {what}, and no more for {STALL_SECONDS} s")


def make_networks(ground: Ground) -> None:
    """Both have a /16, because every node and every task takes an address."""
    ground.network()
    if has_mesh(ground):
        ground.ask(lambda api: api.delete("/networks/ingress"), 30)
        pool = {"Config": [{"Subnet": "10.129.0.0/16"}]}
        body = {"Name": "ingress", "Driver": "overlay", "Ingress": True, "IPAM": pool}
        wait_for(30, "a new ingress network", lambda: ground.ask(lambda api: api.post("/networks/create", body)), 0.5)


class WebService:
    def __init__(self, ground: Ground, name: str, replicas: int, port: int) -> None:
        self.ground, self.name, self.replicas, self.port = ground, name, replicas, port

    def create(self, avoiding: Sequence[int] = ()) -> None:
        endpoint = {"published": self.port} if has_mesh(self.ground) else {"mode": "dnsrr"}
        constraints = [f"node.hostname!=node{node}" for node in avoiding]
        command = ["httpd", "-f", "-h", "/www"]
        spec = service(self.name, self.replicas, command=command, constraints=constraints, **endpoint)
        self.ground.ask(lambda api: api.post("/services/create", spec), 60)

    def running(self) -> list[Any]:
        return [task for task in self.ground.tasks(self.name, timeout=30) if task["Status"]["State"] == "running"]

    def wait_for_tasks(self, counts: Callable[[Any], bool] = bool, every: float = 2) -> list[Any]:
        """Returns the running tasks once all of them count. Their timestamps make up for the slow polling."""
        tasks: list[Any] = []

        def count() -> int:
            tasks[:] = filter(counts, self.running())
            return len(tasks)

        wait_for_count(self.replicas, f"tasks of {self.name} run", count, max(every, self.replicas / 100))
        return tasks

    def start_update(self, parallelism: int | None = None) -> None:
        def force(api: Api) -> None:
            found = api.get(f"/services/{self.name}")
            spec = found["Spec"]
            spec["TaskTemplate"]["ForceUpdate"] = 1
            if parallelism is not None:
                spec["UpdateConfig"] = {"Parallelism": parallelism}
            api.post(f"/services/{self.name}/update?version={found['Version']['Index']}", spec)

        self.ground.ask(force, 60)

    def remove(self, nodes: list[int]) -> None:
        """Returns when its containers have left `nodes`."""
        self.ground.ask(lambda api: api.delete(f"/services/{self.name}"), 60)
        label = f"com.docker.swarm.service.name={self.name}"

        def stopped() -> int:
            return self.replicas - sum(len(self.ground.api(n, 30).get("/containers/json", label=label)) for n in nodes)

        wait_for_count(self.replicas, f"tasks of {self.name} have stopped", stopped, max(1, self.replicas / 200))
