"""edge.py PART CLUSTER ROOT measures the edge from the test bed's outside client. edge.sh runs it.

routes    The time from `service create` to the first verified response, with 10 host names and with 1,000
          (BENCH_HOSTS). Each host has its own service and ordered certificate. The goal is a ratio of 2.
failover  Two stacks have a task on each of three nodes, and one node is killed. The figure is how long afterwards the
          last new connection to a living node begins that fails or takes over a second. The goal is 2 s.

BENCH_ROUNDS replaces the 5 rounds.
"""

import os
import socket
import ssl
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from functools import partial
from statistics import median

from waiting import wait_for

PART, CLUSTER, ROOT = sys.argv[1:]
ROUNDS: int = int(os.environ.get("BENCH_ROUNDS", "5"))
CONTEXT: ssl.SSLContext = ssl.create_default_context(cafile=ROOT)


def cluster(*arguments: str) -> str:
    return subprocess.run([CLUSTER, *arguments], check=True, stdout=subprocess.PIPE, text=True).stdout


def ctl(*arguments: str) -> str:
    return cluster("ctl", "1", *arguments)


wait = partial(wait_for, seconds=120)


def responds(host: str, node: int = 1, path: str = "/") -> bool:
    try:
        with (
            socket.create_connection((f"198.18.0.1{node}", 443), 1) as plain,
            CONTEXT.wrap_socket(plain, server_hostname=host) as connection,
        ):
            connection.sendall(f"GET {path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n".encode())
            return connection.recv(100).startswith(b"HTTP/1.1 200")
    except OSError:
        return False


def route(name: str, host: str, path: str = "/") -> str:
    return f"traefik.http.routers.{name}.rule=Host(`{host}`) && Path(`{path}`)"


def create(name: str, host: str, *flags: str) -> None:
    labels = ["traefik.enable=true", route(name, host), f"traefik.http.services.{name}.loadbalancer.server.port=80"]
    ctl(
        *f"service create --detach --no-resolve-image --network edge --stop-signal KILL --name {name}_web".split(),
        *(f"--label={label}" for label in [*labels, f"com.docker.stack.namespace={name}"]),
        *flags,
        *["busybox:latest", "httpd", "-f", "-h", "/www"],
    )


def timed(change: Callable[[], object], host: str, path: str = "/") -> float:
    # Lets the reloads of the previous change end.
    time.sleep(3)
    start = time.monotonic()
    change()
    wait(host + path, partial(responds, host, 1, path))
    return time.monotonic() - start


def has_certificates() -> bool:
    return "pending" not in ctl("edge", "ls", "--format", "{{.Certificate}}")


def measure_routes() -> bool:
    kinds = ["a new host with its certificate", "a new service for a host that has one", "a new path of a service"]
    results: list[list[float]] = []
    for first, count in [(0, 10), (10, int(os.environ.get("BENCH_HOSTS", "1000")))]:
        start = time.monotonic()
        for number in range(first, count):
            create(f"site{number}", f"site{number}.example.com", "--replicas=0")
        wait("the certificates", has_certificates, seconds=3600, pause=3)
        print(f"{count} hosts have their certificates after {time.monotonic() - start:.0f} s", flush=True)
        rounds: list[list[float]] = []
        for number in range(ROUNDS):
            host = f"new{number}-{count}.example.com"
            times = [timed(partial(create, "new", host), host)]
            # The idle service keeps the host's certificate loaded, and has a lower priority.
            host = f"site{number}.example.com"
            times.append(timed(partial(create, "next", host, "--label=traefik.http.routers.next.priority=999"), host))
            label = route("path", host, "/index.html")
            update = partial(ctl, "service", "update", "--detach", "--label-add", label, "next_web")
            rounds.append([*times, timed(update, host, "/index.html")])
            ctl("service", "rm", "new_web", "next_web")
        results.append([median(column) for column in zip(*rounds, strict=True)])
    for kind, few, many in zip(kinds, *results, strict=True):
        print(f"{kind}: {few:.2f} s and {many:.2f} s, ratio {many / few:.2f}")
    return all(many <= 2 * few for few, many in zip(*results, strict=True))


def measure_failover() -> bool:
    hosts = ["shop.example.com", "blog.example.com"]
    for host in hosts:
        create(host.split(".")[0], host, "--mode=global")
    results: list[float] = []
    for number in range(ROUNDS):
        wait("all nodes", lambda: all(responds(host, node) for host in hosts for node in [1, 2, 3] * 3), pause=1)
        wait("all tasks", lambda: set(ctl("service", "ls", "--format", "{{.Replicas}}").split()) == {"3/3"}, pause=1)
        time.sleep(5)
        roles = ctl("node", "ls", "--format", "{{.ManagerStatus}}").split()
        victim = roles.index("Reachable" if number % 2 else "Leader") + 1
        requests: list[tuple[float, Future[bool]]] = []
        with ThreadPoolExecutor(100) as pool:
            start = time.monotonic()
            killing = pool.submit(cluster, "kill", str(victim))
            while (now := time.monotonic() - start) < 8:
                requests += [(now, pool.submit(responds, host, n)) for host in hosts for n in {1, 2, 3} - {victim}]
                time.sleep(0.1)
            killing.result()
        failed = [began for began, request in requests if not request.result()]
        results.append(max(failed, default=0))
        print(f"{roles[victim - 1]} killed: {len(failed)} of {len(requests)} failed, until {results[-1]:.2f} s")
        cluster("start", str(victim))
    print(f"median {median(results):.2f} s, at most {max(results):.2f} s")
    return max(results) <= 2


is_met: bool = measure_routes() if PART == "routes" else measure_failover()
print("goal met" if is_met else "goal missed")
sys.exit(not is_met)
