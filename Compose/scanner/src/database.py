"""Runs Trivy's server, and replaces its database only with a complete newer one."""

import json
import shutil
import subprocess
from datetime import datetime, timezone
from pathlib import Path

import trivy
from web import Failure

CURRENT: Path = Path("/data/trivy")
NEXT: Path = Path("/data/next")
RETRY_SECONDS: int = 3600


def recorded_time(field: str, folder: Path = CURRENT) -> datetime | None:
    try:
        return datetime.fromisoformat(json.loads((folder / "db/metadata.json").read_text())[field])
    except (OSError, KeyError, ValueError):
        return None


def is_due() -> bool:
    due: datetime | None = recorded_time("NextUpdate")
    return due is None or due < datetime.now(timezone.utc)


def download() -> bool:
    """Whether NEXT now holds another database than CURRENT."""
    shutil.rmtree(NEXT, ignore_errors=True)
    try:
        trivy.run(["--download-db-only", "--cache-dir", str(NEXT)], 1500)
        if recorded_time("UpdatedAt", NEXT) not in (None, recorded_time("UpdatedAt")):
            return True
        print("The registry has no newer database.")
    except Failure as error:
        print(f"Cannot download the database. Check this node's egress, or set DATABASE to a mirror. {error}")
    shutil.rmtree(NEXT, ignore_errors=True)
    return False


def install() -> None:
    """This also drops the server's cache of layers, which would grow for ever."""
    shutil.rmtree(CURRENT, ignore_errors=True)
    NEXT.rename(CURRENT)
    print(f"Installed the database of {recorded_time('UpdatedAt')}.")


def serve() -> None:
    """Trivy's own updates would stop it from starting while the registry is down."""
    if recorded_time("UpdatedAt") is None:
        if not download():
            raise SystemExit("There is no database yet.")
        install()
    command: list[str] = ["trivy", "server", "--quiet", "--skip-db-update", "--cache-dir", str(CURRENT)]
    while True:
        server = subprocess.Popen([*command, "--listen", f"0.0.0.0:{trivy.PORT}"])
        while not (is_due() and download()):
            try:
                raise SystemExit(f"Trivy's server ended with status {server.wait(RETRY_SECONDS)}.")
            except subprocess.TimeoutExpired:
                pass
        server.kill()
        server.wait()
        install()
