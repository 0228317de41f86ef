"""Counts what a node and the swarm hold, so that a long trial can see what grows."""

import os
import re
import subprocess
from pathlib import Path

from ground import Ground, containers

METRICS_ADDRESS = "127.0.0.1:9323"
# What each command prints a line for, in one network namespace.
KERNEL_LISTS = {
    "links": "ip -o link",
    "addresses": "ip -o address",
    "routes": "ip route show table all",
    "neighbours": "ip neighbour show nud permanent",
    "forwarding entries": "bridge fdb",
    "lines of rules": "nft --stateless list ruleset",
}
# The test bed has permanent neighbours of its own, a bridge forgets what it has learned, and a balancer keeps a limited
# number of spare chains.
UNCOUNTED = re.compile(r" dev eth0 lladdr | master br0 *$|\bk\d+_\d+\b|numgen inc mod \d+ goto backend|^\s*}?$")


def lines(*command: object) -> list[str]:
    return subprocess.run(list(map(str, command)), stdout=subprocess.PIPE, text=True, check=True).stdout.splitlines()


def files_in(directory: Path) -> int:
    """Leaves out the containers' own file systems, and the fixed directories that are made at their first use."""
    count = 0
    for _, directories, files in os.walk(directory):
        directories[:] = [name for name in directories if name != "rootfs"]
        count += sum(not re.fullmatch(r"\.?[a-z]+", name) for name in directories) + len(files)
    return count


def of_swarm(ground: Ground) -> dict[str, int]:
    kinds = ["nodes", "services", "tasks", "networks", "secrets", "configs"]
    api = ground.api(1, 60)
    revisions = api.get("/configs", label="com.swarmd.stack.revision")
    return {kind: len(api.get(f"/{kind}")) for kind in kinds} | {"stack revisions": len(revisions)}


def of_node(ground: Ground, node: int) -> dict[str, int]:
    process, data = Path(f"/proc/{ground.pid_of(node)}"), Path(f"{ground.folder}/n{node}/data")
    run, root = process / "root/run/swarmd", Path("/sys/fs/cgroup")
    groups = [file for part in ("", "*/") for file in root.glob(f"{part}{ground.name}-{node}/**/cgroup.procs")]
    page = lines("nsenter", f"--net={process}/ns/net", "curl", "-sf", "--noproxy", "*", f"{METRICS_ADDRESS}/metrics")
    counts = {
        "containers": len(containers(ground.api(node, 60), every=True)),
        "processes": len({pid for group in groups for pid in group.read_text().split()}),
        "control groups": len(groups),
        "descriptors": len(os.listdir(process / "fd")),
        "threads": len(os.listdir(process / "task")),
        "mounts": len((process / "mounts").read_text().splitlines()),
        "lines of metrics": len(page),
        "files in the run directory": files_in(run),
        "files of containers and volumes": files_in(data / "containers") + files_in(data / "volumes"),
        "files of the swarm": files_in(data / "swarm"),
    }
    namespaces = [process / "ns/net", *(run / "network/networks").iterdir()]
    for name, command in KERNEL_LISTS.items():
        found = [line for space in namespaces for line in lines("nsenter", f"--net={space}", *command.split())]
        counts[name] = sum(not UNCOUNTED.search(line) for line in found)
    ctr = ["ctr", "--address", run / "containerd.sock"]
    spaces = lines(*ctr, "namespaces", "ls", "--quiet")
    for kind in "snapshots", "leases", "content":
        counts[f"containerd's {kind}"] = sum(len(lines(*ctr, "--namespace", s, kind, "ls")[1:]) for s in spaces)
    return counts


def disk_mebibytes(ground: Ground, node: int) -> float:
    return int(lines("du", "-skx", f"{ground.folder}/n{node}/data")[0].split()[0]) / 1024
