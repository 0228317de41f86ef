"""Extreme numbers, durations and dates, and the documents that have places for them."""

import copy
import random
import re
from collections.abc import Callable, Iterator
from typing import Any

import routes

Document = dict[str, Any]
Path = tuple[str | int, ...]
# The ends of 64 bits come often, since most sums overflow only there. No number asks for many tasks within the limits.
NUMBERS = (
    [2**63 - 1] * 6
    + [2**64 - 1] * 2
    + [-(2**63)] * 2
    + [2**63 - 2, 2**63, 2**62, 2**53 + 1, 2**40, 2**32 - 1, 2**31 - 1, 65535, 1, 0, -1]
)
DURATIONS = ["2562047h47m16.854775807s", "-2562047h47m16.854775807s", "1ns", "0s", "87600h"]
DATES = [
    "0001-01-01T00:00:00Z",
    "1677-09-21T00:12:43.145224193Z",
    "1969-12-31T23:59:59Z",
    "2261-12-31T23:59:59Z",
    "2262-04-11T23:47:16.854775807Z",
    "9999-12-31T23:59:59Z",
]
SIZES = ["1", "8000p", "9199999999999999999", "9223372036854775807"]
SUBNETS = [
    "0.0.0.0/0",
    "0.0.0.0/32",
    "255.255.255.255/32",
    "255.255.255.252/30",
    "10.77.0.0/31",
    "10.77.0.0/16",
    "10.77.0.128/25",
]
SCHEDULES = ["@every 8784h", "@every 1s", "59 23 29 2 *", "0 0 31 2 *", f"*/{2**63 - 1} * * * *"]
HOLES: dict[str, list[Any]] = {
    "N": NUMBERS,
    "DURATION": DURATIONS,
    "DATE": DATES,
    "SIZE": SIZES,
    "SUBNET": SUBNETS,
    "SCHEDULE": SCHEDULES,
}
COMMAND = "trap exit TERM; echo started; sleep 1000 & wait"


class Text(str):
    """An ordinary text, with the patterns of its extreme forms. An empty one is left out until it is extreme."""

    patterns: tuple[str, ...]


def text(ordinary: str, *patterns: str) -> Text:
    made = Text(ordinary)
    made.patterns = patterns
    return made


def filled(rng: random.Random, pattern: str) -> str:
    return re.sub(r"<([A-Z]+)>", lambda hole: str(rng.choice(HOLES[hole[1]])), pattern)


def places(value: Any, path: Path = ()) -> Iterator[tuple[Path, Any]]:
    if isinstance(value, (dict, list)):
        for key, inner in value.items() if isinstance(value, dict) else enumerate(value):
            yield from places(inner, (*path, key))
    elif isinstance(value, Text) or type(value) in (int, float):
        yield path, value


def ordinary(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: ordinary(inner) for key, inner in value.items() if not (isinstance(inner, Text) and not inner)}
    if isinstance(value, list):
        return [ordinary(inner) for inner in value]
    return str(value) if isinstance(value, Text) else value


def stretched(rng: random.Random, template: Document, count: int, accepts: Callable[[Document], bool]) -> Document:
    """Makes `count` values extreme, one at a time, and keeps each that is accepted: a refusal hides no other."""
    document: Document = ordinary(template)
    holder: Any
    found = list(places(template))
    for path, usual in rng.sample(found, min(count, len(found))):
        trial = holder = copy.deepcopy(document)
        for key in path[:-1]:
            holder = holder[key]
        holder[path[-1]] = filled(rng, rng.choice(usual.patterns)) if isinstance(usual, Text) else rng.choice(NUMBERS)
        if accepts(trial):
            document = trial
    return document


def options() -> dict[str, Text]:
    """Every option of the reference that takes a quantity: at its documented bounds, and beyond them."""
    page = (routes.SOURCES / "Documentation/reference/extensions.md").read_text()
    found = {
        "lb.rate-limit": ["<N>/s", "1000000/h"],
        "canary.steps": ["0.01%:720h", "<N>%:<DURATION>"],
        "backup.keep": ["<N>d"],
        "container.shm-size": ["<SIZE>"],
        "autoscale.memory": ["<SIZE>", "1b"],
        "container.cdi-devices": ["gpu:<N>"],
        "autoscale.connections": ["<N>", "0.0000000000000000000001"],
    }
    for key, syntax in re.findall(
        r"^\| `([a-z.-]+)` \| `--[^|]*\|[^|]*\| (a (?:duration|number from|port|share)[^|]*)\|", page, re.MULTILINE
    ):
        bounds = re.findall(r"(?:from|to|most) (-?\d[\w%]*)", syntax)
        found[key] = ["<DURATION>" if "duration" in syntax else "<N>"] + (
            [] if key in ("autoscale.min", "autoscale.max") else bounds
        )
    if len(found) < 30:
        raise SystemExit("fuzz: reference/extensions.md has a form that extreme_values.py cannot read")
    return {f"com.swarmd.{key}": text("", *patterns) for key, patterns in found.items()}


def log_options() -> Document:
    return {"max-size": text("1m", "<SIZE>"), "max-file": text("2", "<N>"), "tag": text("", '{{printf "%<N>d" <N>}}')}


def container_spec() -> Document:
    spec: Document = {key: value for key, value in routes.CONTAINER.items() if key not in ("Secrets", "Configs")}
    return {
        **spec,
        "Args": [COMMAND],
        "User": text("0:0", "<N>:<N>"),
        "Groups": [text("0", "<N>")],
        "StopSignal": text("SIGTERM", "<N>", "RTMIN+<N>"),
        "Env": [text("A=b", "A={{slice .Task.Name <N> <N>}}", '{{printf "A=%.<N>f" 1e308}}')],
    }


def service(name: str, kind: str, starts: bool) -> Document:
    """`kind` is replicated, job or scheduled. `starts` leaves out what would mostly keep the tasks from starting."""
    spec: Document = copy.deepcopy(routes.service(name, 0, False))
    spec["Labels"] = {"com.docker.stack.namespace": "shop"}
    spec["EndpointSpec"]["Ports"] = [{"TargetPort": 80, "PublishedPort": 0}]
    task = spec["TaskTemplate"]
    task.update(ContainerSpec=container_spec(), LogDriver={"Name": "json-file", "Options": log_options()})
    task["Resources"]["Reservations"] = {
        "NanoCPUs": 0,
        "MemoryBytes": 0,
        "GenericResources": [{"DiscreteResourceSpec": {"Kind": "x", "Value": 0}}],
    }
    if starts:
        del task["Resources"]
        for key in ("User", "Groups", "Ulimits", "OomScoreAdj", "StopSignal", "Env"):
            del task["ContainerSpec"][key]
    if kind == "replicated":
        spec["Labels"].update({"com.swarmd.autoscale.max": "2", "com.swarmd.autoscale.connections": "1"})
    else:
        del spec["UpdateConfig"], spec["RollbackConfig"], spec["EndpointSpec"]
        spec["Mode"] = {"ReplicatedJob": {"MaxConcurrent": 1, "TotalCompletions": 1}}
        task["ContainerSpec"]["Args"] = ["exit 1"]
    if kind == "scheduled":
        spec["Labels"].update(
            {"com.swarmd.cron.schedule": text("@yearly", "<SCHEDULE>"), "com.swarmd.cron.alerts": "true"}
        )
    return spec


def container() -> Document:
    host = {
        **routes.standalone(0)["HostConfig"],
        "LogConfig": {"Type": "json-file", "Config": log_options()},
        "Tmpfs": {"/u": text("size=64k", "size=<N>")},
        **dict.fromkeys(
            [
                "MemoryReservation",
                "MemorySwap",
                "MemorySwappiness",
                "CpuShares",
                "CpuQuota",
                "CpuPeriod",
                "BlkioWeight",
                "ShmSize",
            ],
            0,
        ),
        "NanoCpus": 0,
        "ConsoleSize": [24, 80],
        "CpusetCpus": text("", "<N>-<N>"),
    }
    return {
        **routes.STANDALONE,
        "NetworkingConfig": {},
        "Cmd": ["sh", "-c", COMMAND],
        "User": text("0", "<N>:<N>"),
        "HostConfig": host,
    }


def network(name: str, driver: str) -> Document:
    return {
        "Name": name,
        "Driver": driver,
        "Attachable": True,
        "Options": {
            "com.docker.network.driver.mtu": text("", "<N>"),
            "com.docker.network.driver.overlay.vxlanid_list": text("", "<N>", "16777215"),
        },
        "IPAM": {"Config": [{"Subnet": text("10.77.0.0/24", "<SUBNET>"), "IPRange": text("", "<SUBNET>")}]},
    }


def swarm() -> Document:
    return {**routes.CLUSTER, "CAConfig": {"NodeCertExpiry": 7776000000000000}}


POLICY = {"Mode": "warn", "NanoCPUs": 10**9, "MemoryBytes": 2**30, "Weight": 2, "MaxPriority": 5}
STACK = {
    "services": {
        "db": {
            "image": "busybox:latest",
            "command": ["sh", "-c", COMMAND],
            "configs": ["conf"],
            "secrets": ["key"],
            "shm_size": text("", "<SIZE>"),
            "stop_grace_period": text("1s", "<DURATION>"),
            "pids_limit": text("", "<N>"),
            "cpu_quota": text("", "<N>"),
            "deploy": {
                "replicas": 1,
                "placement": {"max_replicas_per_node": 1},
                "update_config": {"monitor": text("1s", "<DURATION>")},
                "resources": {
                    "limits": {
                        "cpus": text("1", "<N>", "1e<N>", "9223372036.854775807"),
                        "memory": text("64m", "<SIZE>"),
                    }
                },
            },
        },
        "app": {
            "image": "busybox:latest",
            "deploy": {"replicas": 0},
            "depends_on": {"db": {"condition": "service_started", "restart": True}},
        },
    },
    "configs": {"conf": {"file": "content"}},
    "secrets": {"key": {"file": "content"}},
}
