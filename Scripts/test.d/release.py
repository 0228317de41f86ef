"""release.py [--list] [WORD...] runs the parts of the release tier, one after another.

Without words, it runs those that have not passed on these sources. With words, it runs those whose names contain one.
"""

import hashlib
import os
import shlex
import signal
import subprocess
import sys
import time
from pathlib import Path

import tiers

# The longest parts first make a release build.
PART_LIMIT: str = "4h"
TIMED_OUT: int = 124


def command_for(row: tiers.Row) -> list[str]:
    test = ["Scripts/test", "--no-skips"]
    if row.kind == "unit test":
        return [*test, "--only", "release", "--filter", row.pattern]
    command = shlex.split(row.name) if row.kind == "script" else [*test, "--scenario", row.name]
    with_release_build = ["sh", "-c", 'Scripts/build --release && SWARM_BIN=$PWD/.build/release exec "$@"', "-"]
    return [*with_release_build, *command] if row.mark == "optimized" else command


def commands() -> dict[str, list[str]]:
    parts = {"--all": ["Scripts/test", "--all", "--no-skips", "--no-warnings"]}
    return parts | {row.name: command_for(row) for row in tiers.read() if row.tier == "release"}


def checksum_of_sources() -> str:
    listing = subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"])
    checksum = hashlib.sha256(subprocess.check_output(["swift", "--version"], stderr=subprocess.STDOUT))
    for name in sorted(set(listing.split(b"\0"))):
        if os.path.isfile(name):
            checksum.update(name + bytes([0, os.access(name, os.X_OK)]))
            checksum.update(hashlib.sha256(Path(os.fsdecode(name)).read_bytes()).digest())
    return checksum.hexdigest()[:16]


def passed_parts(record: Path) -> set[str]:
    """Those whose last run has passed."""
    lines = record.read_text(encoding="utf-8").splitlines() if record.exists() else []
    last = {name: result for result, _, name in (line.partition(" ") for line in lines)}
    return {name for name, result in last.items() if result == "passed"}


def note(record: Path, result: str, name: str) -> None:
    record.parent.mkdir(parents=True, exist_ok=True)
    with record.open("a", encoding="utf-8") as file:
        file.write(f"{result} {name}\n")


def run(name: str, command: list[str]) -> bool:
    print(f"\n==== {name}", flush=True)
    started = time.monotonic()
    # `timeout` ends the part's whole process group, which no signal to this process reaches.
    with subprocess.Popen(["timeout", "--kill-after=60", PART_LIMIT, *command], stdin=subprocess.DEVNULL) as part:
        try:
            status = part.wait()
        except KeyboardInterrupt:
            part.terminate()
            part.wait()
            sys.exit(130)
    ending = {0: "passed", TIMED_OUT: f"missed its deadline of {PART_LIMIT}"}.get(status, "FAILED")
    print(f"==== {name} {ending} after {time.monotonic() - started:.0f} s", flush=True)
    return status == 0


def main() -> None:
    for number in signal.SIGTERM, signal.SIGHUP:
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, signal.default_int_handler)
    parts, sources = commands(), checksum_of_sources()
    record = Path(os.environ["RELEASE_RECORDS"]) / sources
    words = [word for word in sys.argv[1:] if word != "--list"]
    for word in words:
        if not any(word in name for name in parts):
            sys.exit(f"test: no part of the release tier has '{word}' in its name. --release --list shows them.")
    passed = passed_parts(record)
    chosen = [name for name in parts if (any(word in name for word in words) if words else name not in passed)]
    failed: list[str] = []
    for name in [] if "--list" in sys.argv else chosen:
        note(record, "started", name)
        if not run(name, parts[name]):
            failed.append(name)
        elif checksum_of_sources() != sources:
            sys.exit(f"test: the sources changed while '{name}' ran, so it does not count. Run the tier again.")
        else:
            note(record, "passed", name)
    passed = passed_parts(record)
    for name in parts:
        print(f"{'passed' if name in passed else 'FAILED' if name in failed else 'to do':8}{name}")
    print(f"{len(passed)} of {len(parts)} parts have passed on these sources.")
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main()
