"""Measures the load balancer's packet paths with nginx and wrk, on a test bed of four nodes: `Scripts/bench balancer`.

Every round measures each path with new and with kept connections, and the paths take turns. A ratio is the median
of the rounds' ratios. Each path has a server port of its own, because two paths to one port would collide in
conntrack. The servers run on the first core and wrk on the last. haproxy may use either.

The baseline "one DNAT" is the least that a netfilter balancer can do: see one-dnat.sh.

Nodes 3 and 4 differ only in the firewall of node 3, and their client has a public address. That firewall has only input
rules, which the measured packets do not pass, so the ratio is the cost of swarmd's check alone.
"""

import argparse
import json
import os
import re
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

CLUSTER: str = str(Path(__file__).resolve().parent.parent / "cluster")
ONE_DNAT: str = str(Path(__file__).resolve().parent / "one-dnat.sh")
NODE1: str = "198.18.0.11"
NODE2: str = "198.18.0.12"
KINDS: tuple[str, str] = ("new", "kept")
TURN_SECONDS: float = 0.05
# The title, the path, its baseline, and the goals for new and kept connections.
RATIOS: list[tuple[str, str, str, tuple[float | None, float | None]]] = [
    ("VIP against the task's own address", "vip", "direct", (0.95, 0.95)),
    ("published port, task on the same node, against a server on the host", "local", "host", (0.8, 0.8)),
    ("  against one DNAT", "local", "dnat", (None, None)),
    ("  against haproxy in TCP mode", "local", "haproxy", (1.1, 2.0)),
    ("published port through another node, against a server on the host", "remote", "host", (0.5, 0.55)),
    ("  against one DNAT over VXLAN", "remote", "dnat-vxlan", (None, None)),
    ("one DNAT against a server on the host", "dnat", "host", (None, None)),
    ("one DNAT over VXLAN against a server on the host", "dnat-vxlan", "host", (None, None)),
    ("port that the firewall opens, against a node without a firewall", "allowed", "no-firewall", (0.98, None)),
    ("port that the firewall opens to 100 sources, against the same", "listed", "no-firewall", (0.98, None)),
]
FIREWALL: str = f"""table inet filter {{
  chain input {{
    type filter hook input priority 0; policy drop
    iif lo accept; ct state established,related accept; ip saddr 198.18.0.0/24 accept
    tcp dport {{ 8110, {", ".join(str(port) for port in range(1000, 1200, 10))} }} accept
    tcp dport 8111 ip saddr {{ {", ".join(f"203.0.113.{host}" for host in range(2, 202, 2))} }} accept
  }}
}}"""
# Closed connections leave the tables after a second, so that no round meets those of the round before.
SETTINGS: str = (
    "cd /proc/sys/net; echo 10240 65535 >ipv4/ip_local_port_range; echo 1 >netfilter/nf_conntrack_tcp_timeout_time_wait"
)


@dataclass
class Route:
    """The command prefix that enters the client's namespace, and where the client connects."""

    enter: list[str]
    address: str
    port: int


def run(*command: str, check: bool = True) -> str:
    result = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300, check=False)
    if check and result.returncode != 0:
        sys.exit(f"bench: {' '.join(command)} failed: {result.stderr.strip() or result.stdout.strip()}")
    return result.stdout


def ctl(*arguments: str) -> str:
    return run(CLUSTER, "ctl", "1", *arguments)


class Bed:
    """The cluster and the servers beside it."""

    def __init__(self, directory: Path) -> None:
        self.directory: Path = directory
        self.servers: list[subprocess.Popen[bytes]] = []

    def start(self) -> dict[str, Route]:
        run(CLUSTER, "up", "4", "--managers", "1")
        ctl("network", "create", "--driver", "overlay", "bench")
        for name, ports in (("web", ["-p", "8101:8101", "-p", "8102:8102"]), ("asker", [])):
            ctl(
                *("service", "create", "-q", "--name", name, "--network", "bench", "--no-resolve-image", *ports),
                *("--constraint", "node.role==manager", "busybox:latest", "sleep", "1000000"),
            )
        web, asker = [CLUSTER, "enter", "1", "web.1"], [CLUSTER, "enter", "1", "asker.1"]
        host, client = [CLUSTER, "run", "1"], [CLUSTER, "client"]
        for enter in (web, asker, host, client, [CLUSTER, "run", "2"]):
            run(*enter, "sh", "-c", SETTINGS)
        self.nginx("task", web, [8101, 8102, 8103, 8104])
        self.nginx("host", host, [8105, 8107])
        configuration = self.directory / "haproxy.cfg"
        configuration.write_text(
            "global\n nbthread 1\n maxconn 1000\ndefaults\n mode tcp\n timeout connect 5s\n timeout client 30s\n"
            " timeout server 30s\nlisten bench\n bind :8106\n server nginx 127.0.0.1:8107\n"
        )
        self.serve([*host, "haproxy", "-db", "-f", str(configuration)])
        direct, vip = (run(*asker, "dig", "+short", "@127.0.0.11", name).strip() for name in ("tasks.web", "web"))
        routes = {
            "direct": Route(asker, direct, 8104),
            "vip": Route(asker, vip, 8103),
            "host": Route(client, NODE1, 8105),
            "local": Route(client, NODE1, 8101),
            "haproxy": Route(client, NODE1, 8106),
            "remote": Route(client, NODE2, 8102),
            **self.start_baseline(client),
            **self.start_firewall(client),
        }
        for pid in run("pgrep", "-f", f"swarmd .*{os.environ['CLUSTER_DIR']}/").split():
            for namespace in Path(f"/proc/{pid}/root/run/swarmd/network/networks").glob("*"):
                run("nsenter", f"--net={namespace}", "sh", "-c", SETTINGS)
        for name, route in routes.items():
            deadline = time.monotonic() + 20
            while run(*route.enter, "curl", "-s", "-m", "2", f"{route.address}:{route.port}", check=False) != "ok":
                if time.monotonic() > deadline:
                    sys.exit(f"bench: the path '{name}' did not answer within 20 s")
                time.sleep(0.1)
        if run(*client, "curl", "-s", "-m", "2", "203.0.113.13:8112", check=False):
            sys.exit("bench: a port that the firewall of node 3 closes answers")
        return routes

    def start_firewall(self, client: list[str]) -> dict[str, Route]:
        run(*client, "ip", "address", "add", "203.0.113.200/24", "dev", "eth0")
        run(CLUSTER, "run", "3", "nft", FIREWALL)
        ports = [8110, 8111, 8112]
        for node in ("3", "4"):
            run(CLUSTER, "run", node, "ip", "address", "add", f"203.0.113.1{node}/24", "dev", "eth0")
            ctl(
                *("service", "create", "-q", "--name", f"web{node}", "--no-resolve-image"),
                *(f"--publish=mode=host,published={port},target={port}" for port in ports),
                *("--constraint", f"node.hostname==node{node}", "busybox:latest", "sleep", "1000000"),
            )
            task = [CLUSTER, "enter", node, f"web{node}.1"]
            for enter in (task, [CLUSTER, "run", node]):
                run(*enter, "sh", "-c", SETTINGS)
            self.nginx(f"web{node}", task, ports)
        return {
            "allowed": Route(client, "203.0.113.13", 8110),
            "no-firewall": Route(client, "203.0.113.14", 8110),
            "listed": Route(client, "203.0.113.13", 8111),
        }

    def start_baseline(self, client: list[str]) -> dict[str, Route]:
        run("bash", ONE_DNAT, "up")
        for name in ("near", "far", "server"):
            run("bash", ONE_DNAT, "run", name, "sh", "-c", SETTINGS)
        self.nginx("baseline", ["bash", ONE_DNAT, "run", "server"], [8108, 8109])
        return {"dnat": Route(client, "198.18.0.101", 8108), "dnat-vxlan": Route(client, "198.18.0.102", 8109)}

    def nginx(self, name: str, enter: list[str], ports: list[int]) -> None:
        base = self.directory / name
        listens = " ".join(f"listen {port} backlog=4096;" for port in ports)
        base.with_suffix(".conf").write_text(
            f"master_process off; daemon off; pid {base}.pid; error_log {base}.log;\n"
            "events { worker_connections 4096; }\n"
            f"http {{ access_log off; keepalive_requests 100000000; server {{ {listens} return 200 ok; }} }}\n"
        )
        self.serve([*enter, "taskset", "-c", "0", "nginx", "-p", str(self.directory), "-c", f"{base}.conf"])

    def serve(self, command: list[str]) -> None:
        self.servers.append(subprocess.Popen(command, stdin=subprocess.DEVNULL, start_new_session=True))

    def stop(self) -> None:
        for server in self.servers:
            if server.poll() is None:
                os.killpg(server.pid, signal.SIGKILL)
            server.wait()
        run("bash", ONE_DNAT, "down", check=False)
        run(CLUSTER, "down", check=False)
        shutil.rmtree(self.directory)


class Client:
    """A wrk that runs only during its turns."""

    def __init__(self, route: Route, kind: str, limit: int) -> None:
        header = ["-H", "Connection: close"] if kind == "new" else []
        command = [*route.enter, "taskset", "-c", str(max(os.sched_getaffinity(0)))]
        command += ["sh", "-c", 'kill -STOP $$; exec "$@"', "sh", "wrk", "-t", "1", "-c", "16", "-d", f"{limit}s"]
        command += [*header, f"http://{route.address}:{route.port}/"]
        self.name: str = f"port {route.port}, {kind} connections"
        self.seconds: float = 0
        self.process: subprocess.Popen[str] = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def take_turn(self) -> None:
        start = time.monotonic()
        self.process.send_signal(signal.SIGCONT)
        time.sleep(TURN_SECONDS)
        self.process.send_signal(signal.SIGSTOP)
        self.seconds += time.monotonic() - start

    def finish(self) -> float:
        """Returns the requests for each second of its turns."""
        start = time.monotonic()
        # Only a running wrk gets the signal on its main thread, which ends the run.
        self.process.send_signal(signal.SIGCONT)
        time.sleep(TURN_SECONDS)
        self.process.send_signal(signal.SIGINT)
        output = self.process.communicate(timeout=2)[0]
        self.seconds += time.monotonic() - start
        count = re.search(r"(\d+) requests in", output)
        if count is None or "Non-2xx" in output:
            sys.exit(f"bench: wrong answers from {self.name}:\n{output}")
        for line in re.findall(r"Socket errors.*", output):
            print(f"bench: {self.name}: {line}", file=sys.stderr)
        return int(count[1]) / self.seconds


def compare(routes: list[Route], kind: str, seconds: int) -> list[float]:
    """Returns each route's requests a second. Short turns spread the machine's changes of speed over all routes."""
    clients: list[Client] = []
    try:
        clients.extend(Client(route, kind, limit=2 * seconds * len(routes) + 10) for route in routes)
        for turn in range(round(seconds / TURN_SECONDS)):
            for client in clients[:: -1 if turn % 2 else 1]:
                client.take_turn()
        return [client.finish() for client in clients]
    finally:
        for client in clients:
            client.process.kill()


def main() -> None:
    parser = argparse.ArgumentParser(prog="Scripts/bench balancer", description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=2, help="of each measurement")
    parser.add_argument("--raw", type=Path, help="write every sample to this file, as JSON")
    arguments = parser.parse_args()
    directory = Path(tempfile.mkdtemp(prefix="swarm-bench-"))
    os.environ.update(CLUSTER_NAME="lbbench", CLUSTER_DIR=str(directory / "cluster"))
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    bed = Bed(directory)
    samples: dict[str, dict[str, list[float]]] = {}
    try:
        routes = bed.start()
        for _ in range(arguments.rounds):
            for kind in KINDS:
                for name, rate in zip(routes, compare(list(routes.values()), kind, arguments.seconds), strict=True):
                    samples.setdefault(name, {}).setdefault(kind, []).append(rate)
    finally:
        bed.stop()
    if arguments.raw:
        arguments.raw.write_text(json.dumps(samples))
    print(f"{'':68} {'':5} {'requests/s':>10} {'baseline':>9} {'ratio':>6} {'range':>10} {'goal':>5}")
    for title, name, baseline, goals in RATIOS:
        for kind, goal in zip(KINDS, goals, strict=True):
            ours, floor = samples[name][kind], samples[baseline][kind]
            ratios = [first / second for first, second in zip(ours, floor, strict=True)]
            ratio = statistics.median(ratios)
            verdict = "" if goal is None else f" {goal:5.2f} {'pass' if ratio >= goal else 'FAIL'}"
            print(
                f"{title:68} {kind:5} {statistics.median(ours):10.0f} {statistics.median(floor):9.0f} {ratio:6.3f} "
                f"{min(ratios):5.2f}-{max(ratios):4.2f}{verdict}"
            )


if __name__ == "__main__":
    main()
