"""group.py NAME RUNNER ARGS... runs Swift Testing's runner, and records each test's CPU time and each skip.

The tests run one at a time, so that the time can be attributed. A test that misses its deadline ends the runner.
After that or a crash, a new runner takes the suites that have not begun. No test runs twice. The exit status is 0 only
if the runner reported its end, and no test failed.
"""

import contextlib
import ctypes
import json
import os
import re
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path
from typing import Any

import records
from deadline import LIMIT_SECONDS, Deadline

END: bytes = b"end\n"
INTERRUPTS: list[int] = [signal.SIGINT, signal.SIGTERM, signal.SIGHUP]
MAX_CRASHES: int = 5
PR_SET_PDEATHSIG: int = 1
PR_SET_CHILD_SUBREAPER: int = 36
# The scenarios run side by side, record their own times and skips, and have their own deadlines.
SCENARIOS: str = "ClusterTests.ClusterTests"


def suite_of(test: str) -> str:
    return test.partition("/")[0]


def cpu_seconds(process: int) -> float:
    """Of a process and the children that it has waited for."""
    fields = Path(f"/proc/{process}/stat").read_text().rpartition(") ")[2].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def end_children(grace_seconds: float) -> None:
    """Ends what the tests have left running. As each child ends, this process adopts that one's children."""
    deadline = time.monotonic() + grace_seconds
    asked: set[int] = set()
    while time.monotonic() < deadline + 5:
        children = set(map(int, subprocess.run(["pgrep", "-P", str(os.getpid())], capture_output=True).stdout.split()))
        if not children:
            return
        is_late = time.monotonic() > deadline
        for child in children:
            with contextlib.suppress(ChildProcessError, ProcessLookupError):
                if os.waitpid(child, os.WNOHANG)[0] == 0 and (is_late or child not in asked):
                    os.kill(child, signal.SIGKILL if is_late else signal.SIGTERM)
        asked |= children
        time.sleep(0.2)


def interrupt(number: int, _: object) -> None:
    for each in INTERRUPTS:
        signal.signal(each, signal.SIG_IGN)
    sys.exit(128 + number)


class Run:
    """One runner process, and what its events have said."""

    def __init__(self, command: list[str]) -> None:
        self.unfinished: dict[str, str] = {}
        self.begun_suites: set[str] = set()
        self.has_tests: bool = False
        self.has_ended: bool = False
        self.counted_seconds: float = 0
        self.current: str = ""
        self.deadline: Deadline = Deadline()
        self.is_over: threading.Event = threading.Event()
        self.events, writer = os.pipe()
        stream = ["--event-stream-version", "6.3", "--event-stream-output-path", f"/proc/{os.getpid()}/fd/{writer}"]
        self.writer: int = writer
        self.process: subprocess.Popen[bytes] = subprocess.Popen([*command, "--no-parallel", *stream])

    def follow(self) -> int:
        """Returns the runner's exit status."""
        threading.Thread(target=self.reap, daemon=True).start()
        threading.Thread(target=self.watch, daemon=True).start()
        with open(self.events, "rb") as events:
            for line in iter(events.readline, END):
                # A crash can cut an event short.
                with contextlib.suppress(ValueError):
                    self.handle(json.loads(line)["payload"])
        self.is_over.set()
        return self.process.wait()

    def watch(self) -> None:
        """Ends a runner that is stuck, and shows what its threads and children wait for."""
        while not self.is_over.wait(1):
            if suite_of(self.current) == SCENARIOS or not self.deadline.has_passed():
                continue
            name = self.unfinished.get(self.current, "the test runner, outside any test,")
            print(f"error: {name} missed its deadline of {LIMIT_SECONDS:.0f} s", flush=True)
            runner = str(self.process.pid)
            subprocess.run(["ps", "-L", "-p", runner, "--ppid", runner, "-o", "pid,stat,time,wchan:24,comm"])
            # `Popen.kill` could collect the status for which `reap` waits.
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.process.pid, signal.SIGKILL)
            return

    def reap(self) -> None:
        """Waits for orphans, such as containerd's shims, until the runner ends. One of them may keep the pipe open."""
        # After an interrupt, `end_children` waits too, and nothing reads the pipe.
        with contextlib.suppress(ChildProcessError, BrokenPipeError):
            while (child := os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT)) and child.si_pid != self.process.pid:
                # `watch` may have collected its `ps` since.
                with contextlib.suppress(ChildProcessError):
                    os.waitpid(child.si_pid, 0)
            os.write(self.writer, b"\n" + END)

    def lap(self) -> float:
        before, self.counted_seconds = self.counted_seconds, cpu_seconds(os.getpid()) + cpu_seconds(self.process.pid)
        return self.counted_seconds - before

    def handle(self, event: dict[str, Any]) -> None:
        test = event.get("testID", "")
        match event["kind"]:
            case "function":
                self.has_tests = True
                self.unfinished[event["id"]] = f"{suite_of(event['id'])}/{event.get('displayName', event['name'])}"
            case "runStarted":
                self.lap()
            case "runEnded":
                self.has_ended = True
            case "testStarted":
                self.begun_suites.add(suite_of(test))
                self.deadline, self.current = Deadline(), test
            case "testEnded" if test in self.unfinished:
                self.deadline, self.current = Deadline(), ""
                name, seconds = self.unfinished.pop(test), self.lap()
                if suite_of(test) != SCENARIOS:
                    records.add("test", name, f"{seconds:.2f}")
            case "testCancelled" | "testCaseCancelled" if test in self.unfinished and suite_of(test) != SCENARIOS:
                records.add("skipped", self.unfinished[test], "it was cancelled")
            case "testSkipped" if test in self.unfinished:
                self.begun_suites.add(suite_of(test))
                reason = " ".join(message["text"] for message in event["messages"]).partition(" skipped: ")[2]
                records.add("skipped", self.unfinished.pop(test), reason.strip('"') or "its condition is not met")


def run_all(command: list[str]) -> bool:
    for crashes in range(MAX_CRASHES):
        run = Run(command)
        status = run.follow()
        if run.has_ended and status in (0, 1) and run.has_tests:
            return status == 0 and crashes == 0
        if run.has_ended and not run.has_tests:
            print("error: no test of this tier matches the pattern", flush=True)
            return False
        hint = "" if run.has_tests else ", before it had listed a test. Is the pattern a valid regular expression?"
        print(f"error: the test runner ended early, with status {status}{hint}", flush=True)
        can_continue = bool(run.begun_suites) and crashes + 1 < MAX_CRASHES
        lost = [name for test, name in run.unfinished.items() if not can_continue or suite_of(test) in run.begun_suites]
        for name in lost:
            records.add("not-run", name, "the test runner ended early")
        if len(lost) == len(run.unfinished):
            break
        command = [*command, "--skip", f"^({'|'.join(map(re.escape, run.begun_suites))})/"]
    return False


def main() -> None:
    # Daemons that detach from a test then count towards its time.
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGTERM, 0, 0, 0)
    for each in INTERRUPTS:
        signal.signal(each, interrupt)
    try:
        has_passed = run_all(sys.argv[2:])
    finally:
        # Enough for a scenario to remove its cluster.
        end_children(grace_seconds=30)
    records.add("group", sys.argv[1], f"{cpu_seconds(os.getpid()):.2f}")
    sys.exit(0 if has_passed else 1)


if __name__ == "__main__":
    main()
