"""CPU time and memory of the nodes' processes, read from the kernel without waking them, and their CPU weights."""

import subprocess
import time
from pathlib import Path

from ground import Ground, now

CPUCLOCK_SCHED = 2


def cpu_seconds(pid: int) -> float:
    """Of all threads, without child processes. The clock is the one that clock_getcpuclockid(3) returns."""
    try:
        return time.clock_gettime(~pid << 3 | CPUCLOCK_SCHED)
    except OSError as error:
        raise ProcessLookupError(f"process {pid} has exited") from error


def anonymous_mebibytes(pid: int) -> float:
    return int(Path(f"/proc/{pid}/status").read_text().split("RssAnon:")[1].split()[0]) / 1024


def set_cpu_weight(ground: Ground, node: int, factor: float) -> None:
    """Multiplies the default weight of the cgroup that holds the node's daemon and containers."""
    group = f"{ground.name}-{node}"
    if Path("/sys/fs/cgroup/cpu/cpu.shares").exists():
        Path(f"/sys/fs/cgroup/cpu/{group}/cpu.shares").write_text(str(round(1024 * factor)))
    else:
        Path("/sys/fs/cgroup/cgroup.subtree_control").write_text("+cpu")
        Path(f"/sys/fs/cgroup/{group}/cpu.weight").write_text(str(round(100 * factor)))


def daemons(ground: Ground) -> dict[int, int]:
    """Process IDs by node."""
    return {node: ground.pid_of(node) for node in ground.alive}


def children(parents: dict[int, int], program: str) -> dict[int, int]:
    """By node, the child process that runs `program`."""
    listing = subprocess.run(["ps", "-C", program, "-o", "ppid=,pid="], stdout=subprocess.PIPE, text=True).stdout
    by_parent = {int(parent): int(pid) for parent, pid in map(str.split, listing.splitlines())}
    return {node: by_parent[pid] for node, pid in parents.items() if pid in by_parent}


class Meter:
    """The CPU time of one process on each node, from now on."""

    def __init__(self, pids: dict[int, int]) -> None:
        self.pids, self.began = pids, now()
        self.before = {node: cpu_seconds(pid) for node, pid in pids.items()}

    def shares(self) -> dict[int, float]:
        """Of one core."""
        elapsed = now() - self.began
        return {node: (cpu_seconds(pid) - self.before[node]) / elapsed for node, pid in self.pids.items()}

    def milliseconds_above(self, idle: dict[int, float]) -> dict[int, float]:
        elapsed = now() - self.began
        return {node: (share - idle.get(node, 0)) * elapsed * 1000 for node, share in self.shares().items()}


def wait_until_steady(ground: Ground) -> None:
    """Lets the daemons finish earlier work: returns when their CPU use stops falling, or after half a minute."""
    previous = float("inf")
    for _ in range(20):
        meter = Meter(daemons(ground))
        time.sleep(1.5)
        total = sum(meter.shares().values())
        if total > 0.8 * previous:
            return
        previous = total


def idle_shares(ground: Ground) -> dict[int, float]:
    wait_until_steady(ground)
    meter = Meter(daemons(ground))
    time.sleep(5)
    return meter.shares()
