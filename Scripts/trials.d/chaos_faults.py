"""The faults of the chaos trial. Each is a context that begins the fault, and heals it at its end."""

import contextlib
import os
import random
import signal
import subprocess
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from functools import partial
from pathlib import Path

from ground import Ground, wait_for

Fault = Callable[[Ground, int], AbstractContextManager[None]]


def process_of(ground: Ground, node: int, program: str) -> int:
    if program == "daemon":
        return ground.pid_of(node)
    run = Path(f"/proc/{ground.pid_of(node)}/root/run/swarmd")

    def find() -> int:
        files = [*run.glob(f"{program}.pid"), *run.glob(f"*/{program}.pid")]
        pid = int(files[0].read_text().split()[0]) if files else 0
        # The number of a process that has ended may be another's.
        return pid if f"/{ground.name}-{node}/" in Path(f"/proc/{pid}/cgroup").read_text() else 0

    return int(wait_for(60, f"the {program} of node {node}", find, 0.2))


@contextlib.contextmanager
def killed(program: str, ground: Ground, node: int) -> Iterator[None]:
    """The daemon must start the keeper and containerd again by itself."""
    if program == "daemon":
        ground.word("stop", node, "KILL")
    else:
        os.kill(process_of(ground, node, program), signal.SIGKILL)
    yield
    ground.start(node)


@contextlib.contextmanager
def frozen(program: str, ground: Ground, node: int) -> Iterator[None]:
    process = os.pidfd_open(process_of(ground, node, program))
    signal.pidfd_send_signal(process, signal.SIGSTOP)
    try:
        yield
    finally:
        # The daemon may have replaced a process that did not answer.
        with contextlib.suppress(ProcessLookupError):
            signal.pidfd_send_signal(process, signal.SIGCONT)
        os.close(process)


@contextlib.contextmanager
def cut(is_whole: bool, ground: Ground, node: int) -> Iterator[None]:
    ends = [node] if is_whole else [node, node % ground.size + 1]
    ground.word("cut", *ends)
    yield
    ground.word("heal", *ends)


@contextlib.contextmanager
def full_disk(ground: Ground, node: int) -> Iterator[None]:
    filler = Path(f"{ground.folder}/n{node}/data/filler")
    with filler.open("wb") as file:
        for size in 1 << 28, 1 << 24, 1 << 20, 1 << 12:
            with contextlib.suppress(OSError):
                while True:
                    os.posix_fallocate(file.fileno(), filler.stat().st_size, size)
    yield
    filler.unlink()
    # A later power loss must not bring the file back.
    subprocess.run(["sync", "--file-system", filler.parent], check=True)


@contextlib.contextmanager
def power_loss(is_everywhere: bool, ground: Ground, node: int) -> Iterator[None]:
    nodes = list(ground.nodes) if is_everywhere else [node]
    ground.dead.update(nodes)
    ground.word("unplug", *nodes)
    yield
    for lost in nodes:
        ground.start(lost)


PROGRAMS = ("daemon", "keeper", "containerd")
BLACKOUT = "power loss of all nodes"
FAULTS: dict[str, Fault] = {
    **{f"killed {program}": partial(killed, program) for program in PROGRAMS},
    **{f"frozen {program}": partial(frozen, program) for program in PROGRAMS},
    "cut link": partial(cut, True),
    "cut from the next node": partial(cut, False),
    "full disk": full_disk,
    "power loss": partial(power_loss, False),
    BLACKOUT: partial(power_loss, True),
}


def schedule(choices: random.Random, nodes: list[int]) -> Iterator[list[tuple[str, int]]]:
    """Each round's faults with their nodes. Every fault comes once before any repeats, half of them with a second."""
    while True:
        for name in choices.sample(list(FAULTS), len(FAULTS)):
            first, second = choices.sample(nodes, 2)
            other = choices.choice([fault for fault in FAULTS if fault != BLACKOUT])
            yield [(name, first), (other, second)] if name != BLACKOUT and choices.random() < 0.5 else [(name, first)]
