"""Measures new connections through a virtual IP with 1,000 allow rules against none: `Scripts/bench policy`.

Two equal networks each have a client and nginx, on one node and on two. On one the server has the rules, and the
clients' rules come last. In every round, the two networks of a path take short turns. A ratio is the median of the
rounds' ratios.

A third path leads to nginx outside the swarm, from a client with as many egress rules, of 17 prefix lengths.
"""

import argparse
import ipaddress
import json
import os
import signal
import statistics
import sys
import tempfile
import time
from pathlib import Path

from balancer import CLUSTER, SETTINGS, Bed, Route, compare, ctl, run

GOAL: float = 0.95
EGRESS_GOAL: float = 0.9
# Stands for the path to the outside server, in place of a node.
OUTSIDE: int = 0
# By the client's node: the title, and the server's port.
PATHS: dict[int, tuple[str, int]] = {1: ("client on the server's node", 8101), 2: ("client on another node", 8102)}


def create(name: str, network: str, node: int, *options: str) -> list[str]:
    """Creates a service, and returns the command prefix that enters its task's namespace."""
    ctl(
        *("service", "create", "-q", "--name", name, "--network", network, "--no-resolve-image", *options),
        *("--constraint", f"node.hostname==node{node}", "busybox:latest", "sleep", "1000000"),
    )
    enter = [CLUSTER, "enter", str(node), f"{name}.1"]
    run(*enter, "sh", "-c", SETTINGS)
    return enter


def answers(route: Route, port: int) -> bool:
    return run(*route.enter, "curl", "-s", "-m", "1", f"{route.address}:{port}", check=False) == "ok"


def start_egress(bed: Bed, rule_count: int) -> dict[tuple[str, int], Route]:
    for place in (["client"], ["run", "1"]):
        run(CLUSTER, *place, "sh", "-c", SETTINGS)
    bed.nginx("outside", [CLUSTER, "client"], [8100, 8103, 8104])
    subnets = [ipaddress.IPv4Network(((10 << 24) + (n << 16), 16 + n % 17)) for n in range(rule_count - 1)]
    # The longest prefix is looked up last.
    rules = ",".join(f"{subnet}:8103" for subnet in [*subnets, "198.18.0.200"])
    routes: dict[tuple[str, int], Route] = {}
    # Behind the node's NAT, two clients of one port would run into each other's closed connections.
    for kind, port, options in (("open", 8104, []), ("guarded", 8103, ["--allow-to", rules])):
        ctl("network", "create", "--driver", "overlay", f"{kind}-egress")
        route = Route(create(f"{kind}-caller", f"{kind}-egress", 1, *options), "198.18.0.200", port)
        if not answers(route, port) or answers(route, 8100) != (kind == "open"):
            sys.exit(f"bench: the {kind} client's egress is not filtered as it should be")
        routes[kind, OUTSIDE] = route
    return routes


def start(bed: Bed, rule_count: int) -> dict[tuple[str, int], Route]:
    run(CLUSTER, "up", "2", "--managers", "1")
    routes: dict[tuple[str, int], Route] = {}
    for network in ("open", "guarded"):
        ctl("network", "create", "--driver", "overlay", network)
        rules = [f"absent{number}:{10000 + number}" for number in range(rule_count - len(PATHS))]
        rules += [f"{network}-client{node}:{port}" for node, (_, port) in PATHS.items()]
        options = ["--allow-from", ",".join(rules)] if network == "guarded" else []
        bed.nginx(network, create(f"{network}-server", network, 1, *options), [8100, 8101, 8102])
        for node, (_, port) in PATHS.items():
            client = create(f"{network}-client{node}", network, node)
            address = run(*client, "dig", "+short", "@127.0.0.11", f"{network}-server").strip()
            route = routes[network, node] = Route(client, address, port)
            deadline = time.monotonic() + 20
            while not answers(route, port):
                if time.monotonic() > deadline:
                    sys.exit(f"bench: the server on network {network} did not answer within 20 s")
                time.sleep(0.1)
            if answers(route, 8100) != (network == "open"):
                sys.exit(f"bench: network {network} does not filter as it should")
    routes |= start_egress(bed, rule_count)
    for node in PATHS:
        holder = Path(os.environ["CLUSTER_DIR"], f"n{node}/holder.pid").read_text().strip()
        for namespace in Path(f"/proc/{holder}/root/run/swarmd/network/networks").glob("*"):
            run("nsenter", f"--net={namespace}", "sh", "-c", SETTINGS)
    return routes


def main() -> None:
    parser = argparse.ArgumentParser(prog="Scripts/bench policy", description=__doc__)
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--seconds", type=int, default=2, help="of each measurement")
    parser.add_argument("--rules", type=int, default=1000)
    parser.add_argument("--raw", type=Path, help="write every sample to this file, as JSON")
    arguments = parser.parse_args()
    directory = Path(tempfile.mkdtemp(prefix="swarm-bench-"))
    os.environ.update(CLUSTER_NAME="npbench", CLUSTER_DIR=str(directory / "cluster"))
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    bed = Bed(directory)
    samples: dict[str, list[float]] = {}
    try:
        routes = start(bed, arguments.rules)
        for _ in range(arguments.rounds):
            for node in (*PATHS, OUTSIDE):
                networks = ("open", "guarded")
                rates = compare([routes[network, node] for network in networks], "new", arguments.seconds)
                for network, rate in zip(networks, rates, strict=True):
                    samples.setdefault(f"{network} {node}", []).append(rate)
    finally:
        bed.stop()
    if arguments.raw:
        arguments.raw.write_text(json.dumps(samples))
    print(
        f"{'new connections a second':30} {f'{arguments.rules} rules':>10} {'none':>9} {'ratio':>6} {'range':>10} goal"
    )
    rows = [(node, title, GOAL) for node, (title, _) in PATHS.items()] + [(OUTSIDE, "egress list", EGRESS_GOAL)]
    for node, title, goal in rows:
        guarded, baseline = samples[f"guarded {node}"], samples[f"open {node}"]
        ratios = [first / second for first, second in zip(guarded, baseline, strict=True)]
        ratio = statistics.median(ratios)
        print(
            f"{title:30} {statistics.median(guarded):10.0f} {statistics.median(baseline):9.0f} {ratio:6.2f} "
            f"{min(ratios):5.2f}-{max(ratios):4.2f} {goal:4.2f} {'pass' if ratio >= goal else 'FAIL'}"
        )


if __name__ == "__main__":
    main()
