"""A database on a named volume under a client's writes, for the trials of volumes."""

import os
import pathlib
import subprocess
from typing import Any

from ground import HERE, Ground, Refused, now, wait_for
from lossless import PYTHON, swarmctl

RESTIC_PASSWORD: str = "throw-away"


def import_image(ground: Ground) -> None:
    hosts = [f"unix://{ground.socket_of(node)}" for node in ground.nodes]
    subprocess.run([f"{HERE}/database-image", *hosts], env=ground.environment, timeout=900, check=True)


def add_target(ground: Ground, name: str, directory: pathlib.Path) -> None:
    """All nodes see the directory, because they share this machine's disk."""
    password = pathlib.Path(ground.folder, "password")
    password.write_text(RESTIC_PASSWORD)
    swarmctl(ground, "volume", "target", "add", "--password-file", password, name, directory)


class Database:
    """The service `ENGINE_db`, on the volume `ENGINE_data`. See rows.py for the engines."""

    def __init__(self, ground: Ground, engine: str) -> None:
        self.ground, self.engine = ground, engine
        self.service, self.volume = f"{engine}_db", f"{engine}_data"
        self.record: pathlib.Path = pathlib.Path(ground.folder, f"{engine}-rows")
        self.record.write_text("")
        if engine == "postgres":
            swarmctl(ground, "stack", "deploy", "--resolve-image=never", "-c", f"{HERE}/database.yml", engine)
        else:
            swarmctl(
                ground, "service", "create", "--detach", "--no-resolve-image", "--name", self.service, "--init",
                "--stop-signal=TERM", "--publish=5433:5433", "--update-monitor=1ms",
                f"--mount=src={self.volume},dst=/data",
                "postgres:debian", "nc", "-ll", "-p", 5433, "-e", "sqlite3", "-bail", "/data/db",
            )  # fmt: skip
        self.writer: subprocess.Popen[bytes] = ground.background(*self.client("write", self.record))
        self.await_writes()

    def client(self, verb: str, record: pathlib.Path) -> list[object]:
        return ["client", PYTHON, f"{HERE}/rows.py", verb, self.engine, self.ground.addresses[1], record]

    def await_writes(self) -> None:
        size = os.path.getsize(self.record)
        wait_for(120, f"{self.service} to take rows", lambda: os.path.getsize(self.record) > size + 100)

    def loss(self, record: pathlib.Path | None = None) -> str:
        """Empty if the database has every row of the record, by default of all that it has acknowledged."""
        # A lost row stays lost, so another try can only get past a failed connection.
        for _ in range(3):
            self.await_writes()
            try:
                self.ground.word(*self.client("check", record or self.record))
                return ""
            except Refused as error:
                message = str(error.message).splitlines()[-1]
        return message

    def longest_gap(self, since: float) -> float:
        """The longest time without an acknowledged row, from `since` until now that rows are taken again."""
        self.await_writes()
        times = [since, *(at for row in self.record.read_text().split() if (at := int(row) / 1e6) > since)]
        return max(later - earlier for earlier, later in zip(times, times[1:], strict=False))

    def status(self) -> Any:
        return self.ground.ask(lambda api: api.get(f"/swarmd/volumes?name={self.volume}"), 30)["Volumes"][0]

    def node(self) -> int:
        return int(self.status()["Node"].removeprefix("node"))

    def begin(self, action: str, **body: str) -> str:
        """The ID of the new operation."""
        path = f"/swarmd/volumes/{self.volume}/{action}"
        return str(self.ground.ask(lambda api: api.post(path, body), 60)["OperationID"])

    def operation(self, identifier: str) -> Any:
        return self.ground.ask(lambda api: api.get(f"/swarmd/volume-operations/{identifier}"), 10)

    def complete(self, action: str, **body: str) -> Any:
        """Runs an operation that must succeed, and returns its last state."""
        identifier, began = self.begin(action, **body), now()
        wait_for(1800, f"the {action}", lambda: self.operation(identifier).get("EndedAt"), 0.5)
        operation = self.operation(identifier)
        if operation["Phase"] != "completed":
            raise Refused(500, f"the {action} failed after {now() - began:.1f} s: {operation.get('Error')}")
        return operation

    def discard_old_copies(self) -> None:
        for copy in self.status()["OldCopies"]:
            swarmctl(self.ground, "volume", "discard", "--copy", copy["ID"], self.volume)

    def remove(self) -> None:
        self.writer.terminate()
        self.ground.remove(self.service)
