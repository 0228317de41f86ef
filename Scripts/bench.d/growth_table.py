"""The rows of growth.txt as requests. `load(client, row, row.limit)` sends a row's largest permitted form."""

import json
import re
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import quote

from unix_http import Connection

STACK = "shop"
KINDS = ("network", "secret", "config")


@dataclass
class Row:
    name: str
    usual: int
    limit: int
    flags: list[str]
    lists: list[str]
    lines: list[tuple[str, str]] = field(default_factory=list)

    def texts(self, place: str, size: int, number: int = 1) -> list[str]:
        return [expand(text, size, number) for own, text in self.lines if own == place]

    def members(self, place: str, size: int, number: int) -> dict[str, Any]:
        return dict(json.loads("{" + ",".join(self.texts(place, size, number)) + "}"))

    def objects(self, kind: str, size: int) -> list[dict[str, Any]]:
        places = [place for place, _ in self.lines]
        count = size if kind + "s" in places else places.count(kind)
        return [{"Name": f"{STACK}_x{n}", "Labels": labels(self.members(kind, size, n))} for n in range(1, count + 1)]

    def services(self, size: int) -> list[dict[str, Any]]:
        def service(number: int) -> dict[str, Any]:
            container = {"Image": "busybox:latest", "TTY": True, "OpenStdin": True, "StopSignal": "SIGKILL"}
            task = {"ContainerSpec": container | self.members("container", size, number)}
            return {
                "Name": f"{STACK}_s{number}",
                "Labels": labels(self.members("label", size, number)),
                "TaskTemplate": task | {"RestartPolicy": {"Condition": "none"}} | self.members("task", size, number),
            } | self.members("spec", size, number)

        return [service(number) for number in range(1, (size if "copies" in self.flags else 1) + 1)]


def labels(others: dict[str, Any]) -> dict[str, Any]:
    return others | {"com.docker.stack.namespace": STACK}


def expand(text: str, size: int, number: int) -> str:
    def fill(part: str, n: int) -> str:
        values = {"n": str(n), "p": str(10000 + n), "a": f"10.9.{n // 250}.{n % 250 + 2}", "size": str(size)}
        return re.sub(r"\$(size|[npa])", lambda mark: values[mark[1]], part)

    return fill(re.sub("<(.*?)>", lambda item: ",".join(fill(item[1], n + 1) for n in range(size)), text), number)


def read() -> tuple[list[Row], set[str]]:
    rows: list[Row] = []
    exempt: set[str] = set()
    for line in Path(__file__).with_name("growth.txt").read_text().splitlines():
        if line.startswith("exempt "):
            exempt.update(line.split()[1:])
        elif line.startswith(" "):
            place, _, text = line.strip().partition(" ")
            rows[-1].lines.append((place, text))
        elif line and not line.startswith("#"):
            head, _, lists = line.partition(":")
            name, usual, limit, *flags = head.split()
            rows.append(Row(name, int(usual), int(limit), flags, lists.split()))
    return rows, exempt


ROWS, EXEMPT = read()


class RefusedError(Exception):
    pass


class Client:
    """Calls a daemon's socket: with the token of the stack's deployer, or without one as an admin."""

    def __init__(self, path: str, token: str = "") -> None:
        self.path, self.token = path, token

    def call(self, method: str, target: str, body: str = "") -> Any:
        connection = Connection(self.path, 120)
        try:
            headers = {"Authorization": f"Bearer {self.token}"} if self.token else {}
            connection.request(method, quote(target, "/?=&,:"), body, headers | {"Content-Type": "application/json"})
            response = connection.getresponse()
            answer = response.read()
        finally:
            connection.close()
        if response.status >= 300:
            raise RefusedError(f"{method} {target[:60]}: {response.status} {answer[:300]!r}")
        return json.loads(answer) if answer.strip() else None

    def post(self, target: str, document: object) -> Any:
        return self.call("POST", target, json.dumps(document, separators=(",", ":")))


def plan(client: Client, row: Row, size: int, generation: int) -> bool:
    """Sends what `stack plan` does. Returns whether the rehearsal ended within its time."""
    services, objects = row.services(size), {kind: row.objects(kind, size) for kind in KINDS}
    for spec in services:
        spec["TaskTemplate"]["ForceUpdate"] = generation
    steps = [{"createNetwork": {"spec": spec}} for spec in objects["network"] if generation == 0]
    steps += [{kind: {"spec": spec}} for kind in ("secret", "config") for spec in objects[kind]]
    report = client.post("/swarmd/rehearsal", {"Steps": steps + [{"service": {"spec": spec}} for spec in services]})
    for finding in report["Findings"]:
        if finding["Severity"] == "refusal":
            raise RefusedError(f"the rehearsal: {finding['Text'][:300]}")
    client.post("/swarmd/admission/review", {"Services": services} | {f"{k.title()}s": v for k, v in objects.items()})
    names = [spec["Name"] for spec in services]
    client.post("/swarmd/mounts/review", {"Services": services, "KeepingTasks": names, "Removed": names})
    return not report.get("Incomplete")


def wait_for(what: str, condition: Callable[[], bool]) -> None:
    pause, end = 0.1, time.monotonic() + 180
    while not condition():
        if time.monotonic() > end:
            raise RefusedError(f"timed out waiting for {what}")
        time.sleep(pause)
        pause = min(pause * 1.5, 2)


@contextmanager
def load(client: Client, row: Row, size: int, *, with_tasks: bool = True) -> Iterator[None]:
    """Creates the row's objects and sends its requests. It removes them again at the end."""
    undo = [tuple(text.split(" ")) for text in row.texts("undo", size)]
    made: list[tuple[str, ...]] = []
    ids: dict[str, str] = {}
    try:
        for kind in KINDS:
            for spec in row.objects(kind, size):
                rest = {"Driver": "overlay"} if kind == "network" else {"Data": "eA=="}
                answer = client.post(f"/{kind}s/create", spec | rest)
                ids[spec["Name"]] = answer.get("ID") or answer["Id"]
                made.append(("DELETE", f"/{kind}s/{ids[spec['Name']]}"))
        for spec in row.services(size):
            if ("idle" in row.flags or not with_tasks) and "ReplicatedJob" not in spec.get("Mode", {}):
                spec["Mode"] = {"Replicated": {"Replicas": 0}}
            body = re.sub(r"id:(\w+)", lambda name: ids[name[1]], json.dumps(spec, separators=(",", ":")))
            made.append(("DELETE", "/services/" + client.call("POST", "/services/create", body)["ID"]))
        for text in row.texts("send", size):
            client.call(*text.split(" ", 2))
        made += undo
        yield
    finally:
        for method, target in reversed(made):
            wait_for(f"{method} {target}", lambda: succeeds(client, method, target))  # noqa: B023


def succeeds(client: Client, method: str, target: str) -> bool:
    """An object is in use until the tasks that have it have ended."""
    try:
        client.call(method, target)
    except RefusedError:
        return False
    return True
