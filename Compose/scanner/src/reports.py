"""Keeps each node's last nightly scan, and turns the scans into text and metrics."""

import json
import os
import threading
import time
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import quote

from rules import SEVERITIES, Finding, Rules, staleness
from web import Failure, ask_node

FOLDER: Path = Path("/data/reports")
MAXIMUM_SERIES: int = 10000


class User(NamedTuple):
    """A service, or a container outside services, with the image that it names."""

    stack: str
    service: str
    container: str
    image: str


class Reports:
    def __init__(self, rules: Rules) -> None:
        self.rules: Rules = rules
        self.lock = threading.Lock()
        # By the service's name.
        self.services: dict[str, Any] | None = None
        FOLDER.mkdir(exist_ok=True)

    def add(self, report: dict[str, Any], database: datetime) -> list[str]:
        """Returns the lines for the job's log."""
        with self.lock:
            self.read_services()
            lines: list[str] = []
            count, failures = 0, 0
            for user, scan in self.scans(report):
                prefix: str = f"{user.service or 'container ' + user.container} ({user.image.split('@')[0]}): "
                findings: list[Finding] = self.findings(scan)
                count += sum(self.rules.counts(each, user.stack) for each in findings)
                failures += "error" in scan
                texts: list[str] = [self.rules.describe(each, user.stack) for each in findings] + scan.get("notes", [])
                lines += [prefix + text for text in ([f"not scanned: {scan['error']}"] if "error" in scan else texts)]
            self.save(report["id"], report | {"time": time.time()})
        lines += staleness(database)
        lines.append(
            f"{report['node']}: images {len(report['images'])}, not scanned {failures}, findings to fix {count} "
            f"({SEVERITIES[self.rules.lowest]} or worse), database of {database.date()}"
        )
        return lines

    def metrics(self, database: datetime | None) -> str:
        lines: list[str] = [series("database_timestamp_seconds", database.timestamp() if database else 0)]
        found: dict[str, tuple[bool, int]] = {}
        counts: dict[tuple[str, str, str], set[Finding]] = {}
        unscanned: set[str] = set()
        with self.lock:
            self.read_services()
            for report in self.current_reports():
                lines.append(series("scan_timestamp_seconds", report["time"], hostname=report["node"], id=report["id"]))
                for user, scan in self.scans(report):
                    if (scan.get("findings") or "error" in scan) and not self.still_runs(user):
                        continue
                    owner: dict[str, str] = {
                        "in_stack": user.stack, "in_service": user.service, "container": user.container,
                    }
                    if "error" in scan:
                        unscanned.add(series("unscanned", 1, **owner))
                    due: set[Finding] = counts.setdefault((user.stack, user.service, user.container), set())
                    for each in self.findings(scan):
                        if self.rules.counts(each, user.stack):
                            due.add(each)
                            line: str = series("finding", 1, **owner, **vars(each))
                            found[line] = (len(due) > 1, -SEVERITIES.index(each.severity))
        for (stack, service, container), due in counts.items():
            lines.append(series("findings", len(due), in_stack=stack, in_service=service, container=container))
        # Each service's worst finding comes first, so that the limit hides no service.
        return "".join(sorted(lines + list(unscanned) + sorted(found, key=found.__getitem__)[:MAXIMUM_SERIES]))

    def findings(self, scan: dict[str, Any]) -> list[Finding]:
        return self.rules.severe([Finding(**each) for each in scan.get("findings", [])])

    def scans(self, report: dict[str, Any]) -> Iterator[tuple[User, dict[str, Any]]]:
        for scan in report["images"].values():
            for user in sorted({self.with_true_stack(User(**each)) for each in scan["users"]}):
                yield user, scan

    def with_true_stack(self, user: User) -> User:
        """A container's own label can be missing, or name another stack."""
        service: Any = (self.services or {}).get(user.service)
        labels: dict[str, str] | None = service and (service["Spec"].get("Labels") or {})
        return user if labels is None else user._replace(stack=labels.get("com.docker.stack.namespace", ""))

    def read_services(self) -> None:
        try:
            self.services = {each["Spec"]["Name"]: each for each in ask_node("/services")}
        except Failure as error:
            print(f"Cannot list the services: {error}")

    def still_runs(self, user: User) -> bool:
        """A finding ends as soon as the last task with its image is gone. If that is unknown, it stays."""
        if self.services is None or not user.service:
            return True
        service: Any = self.services.get(user.service)
        if service is None or image_of(service["Spec"]["TaskTemplate"]) == user.image:
            return service is not None
        try:
            tasks: Any = ask_node("/tasks?filters=" + quote(json.dumps({"service": [service["ID"]]})))
        except Failure:
            return True
        return any(image_of(each["Spec"]) == user.image and each["Status"]["State"] == "running" for each in tasks)

    def current_reports(self) -> list[dict[str, Any]]:
        """A node without a scan gets an empty report, so that its wait can be measured."""
        try:
            nodes: dict[str, Any] = {each["ID"]: each for each in ask_node("/nodes")}
            for path in FOLDER.iterdir():
                if path.name not in nodes or nodes[path.name]["Spec"]["Availability"] == "drain":
                    path.unlink()
            for name, node in nodes.items():
                if node["Spec"]["Availability"] != "drain" and not (FOLDER / name).exists():
                    hostname: str = node.get("Description", {}).get("Hostname", name)
                    self.save(name, {"id": name, "node": hostname, "images": {}, "time": time.time()})
        except Failure as error:
            print(f"Cannot list the nodes: {error}")
        return [json.loads(path.read_text()) for path in FOLDER.iterdir()]

    def save(self, node_id: str, report: dict[str, Any]) -> None:
        if not node_id.isalnum():
            raise ValueError("id is not a node's ID")
        draft: Path = FOLDER.with_name("report.new")
        with draft.open("w") as file:
            json.dump(report, file)
            file.flush()
            os.fsync(file.fileno())
        draft.replace(FOLDER / node_id)


def image_of(task: Any) -> str:
    return str(task.get("ContainerSpec", {}).get("Image", ""))


def series(name: str, value: float, **labels: str) -> str:
    escapes: dict[int, str] = {ord("\\"): "\\\\", ord('"'): '\\"', ord("\n"): "\\n"}
    pairs: str = ",".join(f'{key}="{text.translate(escapes)}"' for key, text in labels.items() if text)
    return f"scanner_{name}{{{pairs}}} {value}\n"
