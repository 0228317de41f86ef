"""Prints the failures in the given logs of Swift Testing or the compiler, short enough for the end of a CI log."""

import re
import sys
from pathlib import Path

MAX_LINES: int = 32
MAX_FAILURES: int = 6
MAX_COLUMNS: int = 400
ISSUE: re.Pattern[str] = re.compile(r"^✘ .* recorded an issue")
OTHER_EVENT: re.Pattern[str] = re.compile(r"^[◇✔✘➜━] |^\S+\.sh (passed|failed|timed out|was killed|skipped) ")
CRASH: re.Pattern[str] = re.compile(r"[Ff]atal error|Precondition failed|Program crashed|^(/.*: |\S+: )?error: ")
TEST_EVENT: re.Pattern[str] = re.compile(
    r"^[◇✔✘━] Test (?!case |run )(.*?) (started\.|(with \d+ test cases? )?(passed|failed) after)"
)


def recorded_issues(lines: list[str]) -> list[list[str]]:
    """Each issue, with the lines that explain it."""
    issues: list[list[str]] = []
    is_open = False
    for line in lines:
        if ISSUE.match(line):
            issues.append([line])
            is_open = True
        elif OTHER_EVENT.match(line):
            is_open = False
        elif is_open and line.strip():
            issues[-1].append(line)
    return issues


def early_end(name: str, lines: list[str]) -> list[str]:
    """Why a log has no closing line, and which tests were running."""
    running: dict[str, bool] = {}
    for line in lines:
        if event := TEST_EVENT.match(line):
            running[event[1]] = event[2] == "started."
    causes = list(dict.fromkeys(line for line in lines if CRASH.search(line))) or lines[-5:]
    unfinished = [f"unfinished: {test}" for test, is_running in running.items() if is_running]
    return [f"{name} ended early:" if running else f"{name} failed:", *causes, *unfinished]


def failures_in(log: Path) -> list[list[str]]:
    lines = re.sub(r"\x1b\[[0-9;]*m", "", log.read_text(errors="replace")).splitlines()
    issues = recorded_issues(lines)
    runs = sum(line.startswith("◇ Test run started") for line in lines)
    is_complete = sum(line.startswith("✘ Test run ") for line in lines) >= max(runs, 1)
    return issues if issues and is_complete else [early_end(log.name, lines), *issues]


def main() -> None:
    by_log = [failures_in(Path(path)) for path in sys.argv[1:]]
    # Every log gets its share, however many failures another one has.
    share = max(MAX_FAILURES // len(by_log), 1)
    shown = [failure for failures in by_log for failure in failures[:share]][:MAX_FAILURES]
    for failure in shown:
        for line in failure[: (MAX_LINES - 1) // len(shown)]:
            print(line[:MAX_COLUMNS])
    if hidden := sum(map(len, by_log)) - len(shown):
        print(f"{hidden} more failures are above.")


if __name__ == "__main__":
    main()
