"""Scans an image of this node against the server's database. As a program, it is the server's health check."""

import json
import subprocess
import tempfile
import time
from dataclasses import dataclass
from datetime import datetime
from http.client import HTTPConnection
from os import environ
from typing import Any

from rules import SEVERITIES, Finding
from web import Failure, ask_server, exchange

PORT: int = 4954
SCAN_SECONDS: int = 1800


@dataclass(frozen=True)
class Scan:
    findings: list[Finding]
    # What the scan could not see.
    notes: list[str]


def run(arguments: list[str], seconds: int) -> bytes:
    # A killed Trivy leaves its copy of the image behind.
    with tempfile.TemporaryDirectory() as folder:
        variables: dict[str, str] = {name: value for name, value in environ.items() if value} | {"TMPDIR": folder}
        command: list[str] = ["trivy", "image", "--quiet", "--timeout", f"{seconds}s", *arguments]
        try:
            # Trivy's own timeout does not end every wait.
            result = subprocess.run(command, env=variables, capture_output=True, timeout=seconds + 10, check=False)
        except subprocess.TimeoutExpired:
            raise Failure(f"Trivy did not finish within {seconds} s") from None
    if result.returncode == -9:
        raise Failure("Trivy was killed, probably for lack of memory: raise SCAN_MEMORY")
    if result.returncode != 0:
        raise Failure("Trivy failed: ..." + " ".join(result.stderr.decode(errors="replace").split())[-280:])
    return result.stdout


def database_time() -> datetime:
    """When the server's database was made."""
    try:
        return datetime.fromisoformat(ask_server(PORT, "/version")["VulnerabilityDB"]["UpdatedAt"])
    except (KeyError, ValueError):
        raise Failure("scanner_server has no database: see its log") from None


def scan(image_id: str) -> Scan:
    arguments: list[str] = ["--server", f"http://server:{PORT}", "--cache-dir", "/data", "--image-src", "docker"]
    arguments += ["--scanners", "vuln", "--offline-scan", "--parallel", "2", "--format", "json", "--", image_id]
    try:
        return parse(json.loads(run(arguments, SCAN_SECONDS)))
    except Failure:
        # The server restarts for each new database.
        time.sleep(3)
        database_time()
        return parse(json.loads(run(arguments, SCAN_SECONDS)))


def parse(report: Any) -> Scan:
    results: list[Any] = report.get("Results") or []
    findings: set[Finding] = set()
    for result in results:
        for each in result.get("Vulnerabilities") or []:
            severity: str = each["Severity"] if each.get("Severity") in SEVERITIES else "UNKNOWN"
            versions: tuple[str, str] = (each.get("InstalledVersion", ""), each.get("FixedVersion", ""))
            findings.add(Finding(each["VulnerabilityID"], severity, each["PkgName"], *versions))
    system: dict[str, Any] = report.get("Metadata", {}).get("OS") or {}
    name: str = f"{system.get('Family', '')} {system.get('Name', '')}".strip()
    notes: list[str] = []
    if not any(result.get("Packages") for result in results) and not findings:
        notes.append("Trivy knows none of its packages, so nothing was checked")
    elif name and not any(result.get("Class") == "os-pkgs" and result.get("Packages") for result in results):
        notes.append(f"Trivy could not check the packages of {name}")
    elif system.get("EOSL"):
        notes.append(f"{name} gets no more security updates, so findings may be missing")
    return Scan(list(findings), notes)


if __name__ == "__main__":
    exchange(HTTPConnection("127.0.0.1", PORT, timeout=10), "Trivy", "/version")
