"""Compares what the nodes really have with the store. Each comparison yields the differences that it finds."""

import collections
import json
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from census import lines
from chaos_clients import PAGE
from ground import Ground, addresses, processes

PROBE, NETWORK, GATEWAY = "probe", "app", "10.128.0.1"


def version_of(container: Any) -> str | None:
    found = [entry for entry in container.get("Env") or [] if entry.startswith("VERSION=")]
    return found[0].removeprefix("VERSION=") if found else None


class Comparison:
    """One reading of the store, and of the containers that run."""

    def __init__(self, ground: Ground, former_names: list[str]) -> None:
        self.ground, self.former_names = ground, former_names
        self.services = {s["Spec"]["Name"]: s for s in ground.ask(lambda api: api.get("/services"), 30)}
        self.networks = {n["Name"]: n for n in ground.ask(lambda api: api.get("/networks", scope="swarm"), 30)}
        self.tasks = {t["ID"]: t for t in ground.tasks(timeout=30) if t["Status"]["State"] == "running"}
        self.containers = processes(ground)

    def differences(self) -> list[str]:
        """The other comparisons need the containers to be right."""
        found = [*self.of_tasks(), *self.of_containers()]
        for node in [] if found else self.ground.nodes:
            for comparison in self.of_names, self.of_rules, self.of_answers, self.of_mounts:
                found += [f"node {node}: {text}" for text in comparison(node)]
        return found

    def tasks_of(self, name: str) -> list[Any]:
        return [task for task in self.tasks.values() if task["ServiceID"] == self.services[name]["ID"]]

    def virtual_addresses(self, name: str) -> set[str]:
        listed = self.services[name].get("Endpoint", {}).get("VirtualIPs") or []
        return {vip["Addr"].split("/")[0] for vip in listed if vip["NetworkID"] == self.networks[NETWORK]["Id"]}

    def ports(self, name: str) -> list[int]:
        return [port["PublishedPort"] for port in self.services[name].get("Endpoint", {}).get("Ports") or []]

    def pid(self, node: int) -> int:
        return int(next(c[3] for c in self.containers.values() if c[0] == node and c[2].startswith(f"{PROBE}.")))

    def of_tasks(self) -> Iterator[str]:
        for name, service in self.services.items():
            wanted = service["Spec"]["Mode"].get("Replicated", {"Replicas": self.ground.size})["Replicas"]
            version = version_of(service["Spec"]["TaskTemplate"]["ContainerSpec"])
            versions = [version_of(task["Spec"]["ContainerSpec"]) for task in self.tasks_of(name)]
            if versions != [version] * wanted:
                states = [task["Status"] for task in self.ground.tasks(name, timeout=30)]
                yield f"{name} wants {wanted} tasks of {version}, and runs {versions}: {states}"

    def of_containers(self) -> Iterator[str]:
        numbers = self.ground.numbers()
        wanted = collections.Counter((numbers[task["NodeID"]], identifier) for identifier, task in self.tasks.items())
        found = collections.Counter((node, task) for node, task, _, _ in self.containers.values())
        yield from (f"node {node} lacks the container of task {task}" for node, task in wanted - found)
        yield from (f"node {node} runs task {task}, which the store does not want" for node, task in found - wanted)

    def of_names(self, node: int) -> Iterator[str]:
        wanted: dict[str, set[str]] = {name: set() for name in self.former_names if name not in self.services}
        for name in filter(self.virtual_addresses, self.services):
            wanted[f"tasks.{name}"] = {address for task in self.tasks_of(name) for address in addresses(task, NETWORK)}
            if wanted[f"tasks.{name}"]:
                wanted[name] = self.virtual_addresses(name)
        dig = ["nsenter", f"--net=/proc/{self.pid(node)}/ns/net", "dig", "@127.0.0.11", "+noall", "+answer"]
        output = subprocess.run([*dig, "+time=2", "+tries=1", *wanted], capture_output=True, text=True).stdout
        records = [line.split() for line in output.splitlines() if line and not line.startswith(";")]
        for name, expected in wanted.items():
            if (found := {record[-1] for record in records if record[0] == f"{name}."}) != expected:
                yield f"{name} resolves to {sorted(found)}, and not to {sorted(expected)}"

    def of_rules(self, node: int) -> Iterator[str]:
        process = Path(f"/proc/{self.ground.pid_of(node)}")
        listing = lines("nsenter", f"--net={process}/ns/net", "nft", "--json", "list map inet swarmd ports")
        elements = json.loads("".join(listing))["nftables"][-1]["map"].get("elem", [])
        found = {key["concat"][1] for key, _ in elements}
        if found != (wanted := {port for name in self.services for port in self.ports(name)}):
            yield f"its rules publish {sorted(found)}, and not {sorted(wanted)}"
        spaces = {path.name: path for path in (process / "root/run/swarmd/network/networks").iterdir()}
        used = {a["Network"]["ID"] for task in self.tasks.values() for a in task.get("NetworksAttachments") or []}
        local = {network["Id"] for network in self.ground.api(node, 30).get("/networks", scope="local")}
        yield from (f"it keeps the unused network {name}" for name in spaces.keys() - used - local)
        rules = lines("nsenter", f"--net={spaces[self.networks[NETWORK]['Id']]}", "nft", "list", "ruleset")
        named = set(re.findall(r"10\.128\.\d+\.\d+", "".join(rules))) - {GATEWAY}
        backends = {address for task in self.tasks.values() for address in addresses(task, NETWORK)}
        if wrong := (named ^ backends).difference(*map(self.virtual_addresses, self.services)):
            yield f"its balancer and the tasks differ in {sorted(wrong)}"

    def of_answers(self, node: int) -> Iterator[str]:
        """An outside client calls each stack's port, and a task calls its virtual address."""
        for name, service in self.services.items():
            if not (version := version_of(service["Spec"]["TaskTemplate"]["ContainerSpec"])):
                continue
            calls = [(f"/proc/{self.pid(node)}/ns/net", address) for address in self.virtual_addresses(name)]
            outside = f"/run/netns/{self.ground.name}-client"
            calls += [(outside, f"{self.ground.addresses[node]}:{port}") for port in self.ports(name)]
            for space, target in calls:
                curl = ["nsenter", f"--net={space}", "curl", "-sS", "-m", "3", "--noproxy", "*", target]
                done = subprocess.run(curl, capture_output=True, text=True)
                if done.stdout != version:
                    yield f"{name} at {target} answers {done.stdout + done.stderr!r}, and not {version}"

    def of_mounts(self, node: int) -> Iterator[str]:
        own = {identifier: entry for identifier, entry in self.containers.items() if entry[0] == node}
        for _, task, slot, pid in own.values():
            container = self.tasks[task]["Spec"]["ContainerSpec"]
            files = [PAGE, "/run/secrets/key"] if version_of(container) else []
            mounted = {line.split()[4] for line in Path(f"/proc/{pid}/mountinfo").read_text().splitlines()}
            wanted = {mount["Target"] for mount in container.get("Mounts") or []} | set(files[:1])
            yield from (f"{slot} lacks its mount at {target}" for target in wanted - mounted)
            for file in files:
                if (content := Path(f"/proc/{pid}/root{file}").read_text()) != version_of(container):
                    yield f"{slot} has {content!r} in {file}"
        mounts = Path(f"/proc/{self.ground.pid_of(node)}/mounts").read_text()
        roots = set(re.findall(r" /run/swarmd/\S*/(\w+)/rootfs ", mounts))
        if roots != own.keys():
            yield f"its mounted root file systems and its containers differ in {sorted(roots ^ own.keys())}"
