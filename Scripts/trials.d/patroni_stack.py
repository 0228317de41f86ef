"""Compose/postgres-ha under three clients' writes. See failover.yml."""

import concurrent.futures
import contextlib
import ctypes
import http.client
import json
import pathlib
import secrets
import subprocess
from typing import Any, NamedTuple

from databases import add_target
from ground import HERE, Ground, addresses, now, processes, wait_for
from lossless import swarmctl

TEMPLATE: str = f"{HERE}/../../Compose/postgres-ha"
CLIENTS: tuple[str, ...] = ("swarmd", "HAProxy", "direct")
SPARE_NODE: int = 4
CLIENT_NODE: int = 5
CLONE_NEWNET: int = 0x40000000


class Member(NamedTuple):
    name: str
    node: int
    address: str


def enter_network(pid: int) -> None:
    """Moves only the calling thread."""
    with open(f"/proc/{pid}/ns/net") as namespace:
        if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "cannot enter a task's network")


def ask(address: str, path: str, body: object = None, timeout: float = 1, port: int = 8008) -> bytes:
    """A member's answer, which is empty unless its status is 200. Only for a thread of `inside`."""
    with contextlib.closing(http.client.HTTPConnection(address, port, timeout=0.1)) as connection:
        with contextlib.suppress(OSError, http.client.HTTPException):
            connection.connect()
            connection.sock.settimeout(timeout)
            connection.request("POST" if body else "GET", path, json.dumps(body) if body else None)
            response = connection.getresponse()
            return response.read() if response.status == 200 else b""
    return b""


class PatroniStack:
    def __init__(self, ground: Ground) -> None:
        self.ground, self.records = ground, pathlib.Path(ground.folder, "records")
        self.records.mkdir()
        self.import_image(f"{TEMPLATE}/Dockerfile", "postgres-ha", *ground.nodes)
        self.import_image(f"{HERE}/haproxy.Dockerfile", "haproxy", CLIENT_NODE)
        add_target(ground, "offsite", pathlib.Path(ground.folder, "repository"))
        for name in "postgres_password", "replication_password":
            ground.word("ctl", 1, "secret", "create", name, "-", input=secrets.token_hex())
        ground.environment |= {"TRIALS": HERE, "RECORDS": str(self.records)}
        self.set_availability(SPARE_NODE, "pause")
        files = ["-c", f"{TEMPLATE}/stack.yml", "-c", f"{HERE}/failover.yml"]
        swarmctl(ground, "stack", "deploy", "--resolve-image=never", *files, "pg")
        ground.run_all(180, pg_db=3, pg_etcd=3)
        self.set_availability(SPARE_NODE, "active")
        self.outside = self.inside(CLIENT_NODE)
        service = ground.ask(lambda api: api.get("/services/pg_db"))
        self.virtual_ip: str = service["Endpoint"]["VirtualIPs"][0]["Addr"].split("/")[0]

    def import_image(self, dockerfile: str, name: str, *nodes: int) -> None:
        hosts = [f"unix://{self.ground.socket_of(node)}" for node in nodes]
        subprocess.run([f"{HERE}/debian-image", dockerfile, name, *hosts], timeout=900, check=True)

    def set_availability(self, node: int, availability: str) -> None:
        swarmctl(self.ground, "node", "update", "--availability", availability, f"node{node}")

    def inside(self, node: int) -> concurrent.futures.ThreadPoolExecutor:
        """A thread in the stack's network on that node."""

        def probes() -> list[int]:
            return [pid for _, _, slot, pid in processes(self.ground, [node]).values() if slot.startswith("pg_probe")]

        pid = wait_for(60, f"the probe on node {node}", probes, 0.5)[0]
        return concurrent.futures.ThreadPoolExecutor(1, initializer=enter_network, initargs=(pid,))

    def ask(self, member: Member, *request: Any) -> bytes:
        return self.outside.submit(ask, member.address, *request).result()

    def running(self, service: str) -> list[Any]:
        return [task for task in self.ground.tasks(service) if task["Status"]["State"] == "running"]

    def healthy_etcd_members(self) -> int:
        answers = [self.outside.submit(ask, addresses(t)[0], "/health", port=2379) for t in self.running("pg_etcd")]
        return sum(bool(answer.result()) for answer in answers)

    def settled(self) -> list[Member]:
        """Waits until both replicas confirm commits and all clients write. The primary comes first."""
        self.ground.settled()
        nodes = self.ground.numbers()

        def complete() -> list[Member]:
            members = [Member(f"db-{t['Slot']}", nodes[t["NodeID"]], addresses(t)[0]) for t in self.running("pg_db")]
            for member in members if len(members) == self.healthy_etcd_members() == 3 else []:
                replicas = json.loads(self.ask(member, "/primary") or "{}").get("replication", [])
                if [replica["sync_state"] for replica in replicas] == ["quorum"] * 2:
                    return [member, *(other for other in members if other != member)]
            return []

        members: list[Member] = wait_for(180, "a primary with two replicas", complete, 0.5)
        self.await_writes()
        return members

    def acknowledged(self, client: str) -> list[str]:
        return (self.records / client).read_text().split()

    def times(self, client: str) -> list[float]:
        return [float(line) for line in (self.records / f"{client}.times").read_text().split()]

    def await_writes(self) -> None:
        since = now()
        wait_for(120, "all clients to write", lambda: all(max([0, *self.times(c)]) > since for c in CLIENTS), 0.25)

    def pauses(self, client: str, since: float) -> list[float]:
        """The times between the client's acknowledgements."""
        times = self.times(client)
        return [later - earlier for earlier, later in zip(times, times[1:], strict=False) if later > since]

    def lost_rows(self, primary: Member) -> int:
        acknowledged = {row for client in CLIENTS for row in self.acknowledged(client)}
        query = ["service", "exec", f"pg_db.{primary.name[-1]}", "psql", "-Atc", "select n from written"]
        return len(acknowledged - set(self.ground.word("ctl", primary.node % 3 + 1, *query).split()))
