"""inputs.py SWARMCTL SOCKET PID [ROW...]: the CPU and memory for the rows of input_table.py. See inputs.sh."""

import io
import os
import resource
import subprocess
import sys
import tarfile
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

import input_table as table

FACTOR_MAX, SECONDS_MAX, MEBIBYTES_MAX = 15, 2, 100
# A smaller cost is lost in the time that a program needs to start.
NOISE_SECONDS = 0.02
PROGRAM, SOCKET, PID, CHOSEN = os.path.abspath(sys.argv[1]), sys.argv[2], int(sys.argv[3]), sys.argv[4:]
failures: list[str] = []


class Cost(NamedTuple):
    seconds: float
    mebibytes: float
    # The end of the answer. It is empty if the program was killed.
    answer: str


def confine() -> None:
    resource.setrlimit(resource.RLIMIT_CPU, (10 * SECONDS_MAX,) * 2)
    resource.setrlimit(resource.RLIMIT_DATA, (2 << 30,) * 2)
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


def run(folder: str, words: list[str]) -> Cost:
    with tempfile.TemporaryFile() as errors:
        child = subprocess.Popen([PROGRAM, "--host", f"unix://{folder}/absent", "stack", *words, "-c", "main.yml"],
                                 cwd=folder, stdout=subprocess.DEVNULL, stderr=errors, preexec_fn=confine)
        _, status, usage = os.wait4(child.pid, 0)
        errors.seek(max(0, errors.tell() - 1000))
        last = errors.read().decode(errors="replace").strip().replace("\n", " | ") or "no error"
    return Cost(usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024, last if os.WIFEXITED(status) else "")


def stack(files: table.Files, prints: bool = True) -> list[Cost]:
    """Translates the files for a daemon that is absent, and prints them."""
    with tempfile.TemporaryDirectory() as folder:
        for name, text in (files if isinstance(files, dict) else {"": files}).items():
            Path(folder, name or "main.yml").write_text(text)
        return [run(folder, words) for words in [["plan", "shop"]] + [["config"]] * prints]


def memory(name: str) -> float:
    return int(Path(f"/proc/{PID}/status").read_text().partition(name + ":")[2].split()[0]) / 1024


def upload(route: str, name: str, size: int, content: io.BufferedIOBase) -> list[Cost]:
    """Sends an archive of one file. The memory is the daemon's growth."""
    packed, entry = io.BytesIO(), tarfile.TarInfo(name)
    entry.size = size
    with tarfile.open(fileobj=packed, mode="w:gz") as archive:
        archive.addfile(entry, content)
    Path(f"/proc/{PID}/clear_refs").write_text("5")
    # Linux derives the ID of a process's CPU clock from its own.
    clock = ~PID << 3 | 2
    seconds, mebibytes = time.clock_gettime(clock), memory("VmRSS")
    answer = subprocess.run(["curl", "-s", "-m", "60", "--noproxy", "*", "--unix-socket", SOCKET, "--data-binary", "@-",
                             "-H", "Content-Type: application/x-tar", "http://localhost" + route],
                            input=packed.getvalue(), capture_output=True).stdout
    return [Cost(time.clock_gettime(clock) - seconds, memory("VmHWM") - mebibytes, answer.decode().strip())]


def build(text: str) -> list[Cost]:
    content = f"FROM scratch\n{text}STOPSIGNAL NONE\n".encode()
    return upload("/build", "Dockerfile", len(content), io.BytesIO(content))


def report(name: str, is_right: bool, text: str) -> None:
    print(f"{name:25} {'ok   ' if is_right else 'FAILS'} {text}", flush=True)
    if not is_right:
        failures.append(name)


def judge_growth(name: str, idle: list[Cost], small: list[Cost], large: list[Cost]) -> None:
    factor, first, second = max(((b.seconds - rest.seconds) / max(a.seconds - rest.seconds, NOISE_SECONDS), a, b)
                                for rest, a, b in zip(idle, small, large, strict=True))
    report(name, factor <= FACTOR_MAX and all(cost.answer for cost in large),
           f"{first.seconds:6.2f} s {second.seconds:6.2f} s {factor:5.1f} times")


def judge_refusal(name: str, costs: list[Cost]) -> None:
    seconds, mebibytes = max(cost.seconds for cost in costs), max(cost.mebibytes for cost in costs)
    is_refused = all("more than" in cost.answer or "larger than" in cost.answer for cost in costs)
    report(name, is_refused and seconds < SECONDS_MAX and mebibytes < MEBIBYTES_MAX,
           f"{seconds:6.2f} s {mebibytes:4.0f} MiB  {costs[0].answer[-130:] or 'killed'}")


def is_chosen(name: str) -> bool:
    return not CHOSEN or name in CHOSEN


idle_client, idle_daemon = stack(table.service("")), build("")
for name, (size, grow) in table.GROWING.items():
    if is_chosen(name):
        judge_growth(name, idle_client, stack(grow(size)), stack(grow(10 * size)))
for name, make in table.REFUSED.items():
    if is_chosen(name):
        judge_refusal(name, stack(make(), name not in table.NOT_PRINTED))
for name, (size, write) in table.GROWING_DOCKERFILES.items():
    if is_chosen(name):
        judge_growth(name, idle_daemon, build(write(size)), build(write(10 * size)))
for name, text in table.REFUSED_DOCKERFILES.items():
    if is_chosen(name):
        judge_refusal(name, build(text))
for route, name in table.OVERSIZED:
    if is_chosen(name):
        with open("/dev/zero", "rb") as zeros:
            judge_refusal(name, upload(route, name, 300 << 20, zeros))
sys.exit(f"failed: {', '.join(failures)}" if failures else 0)
