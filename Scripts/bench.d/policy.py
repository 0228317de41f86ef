"""Measures new connections through a virtual IP with 1,000 allow rules against none: `Scripts/bench policy`.

Two equal networks each have a client and nginx, on one node and on two. On one the server has the rules, and the
clients' rules come last. Every round measures all paths, in an order that alternates. A ratio is the median of the
rounds' ratios.
"""

import argparse
import json
import os
import signal
import statistics
import sys
import tempfile
import time
from pathlib import Path

from balancer import CLUSTER, SETTINGS, Bed, Route, ctl, requests_per_second, run

GOAL: float = 0.95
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
        for number in range(arguments.rounds):
            for network, node in sorted(routes, key=lambda key: key[::-1], reverse=number % 2 == 1):
                rate = requests_per_second(routes[network, node], "new", arguments.seconds)
                samples.setdefault(f"{network} {node}", []).append(rate)
    finally:
        bed.stop()
    if arguments.raw:
        arguments.raw.write_text(json.dumps(samples))
    print(
        f"{'new connections a second':30} {f'{arguments.rules} rules':>10} {'none':>9} {'ratio':>6} {'range':>10} goal"
    )
    for node, (title, _) in PATHS.items():
        guarded, baseline = samples[f"guarded {node}"], samples[f"open {node}"]
        ratios = [first / second for first, second in zip(guarded, baseline, strict=True)]
        ratio = statistics.median(ratios)
        print(
            f"{title:30} {statistics.median(guarded):10.0f} {statistics.median(baseline):9.0f} {ratio:6.2f} "
            f"{min(ratios):5.2f}-{max(ratios):4.2f} {GOAL:4.2f} {'pass' if ratio >= GOAL else 'FAIL'}"
        )


if __name__ == "__main__":
    main()
