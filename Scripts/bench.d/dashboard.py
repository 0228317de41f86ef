"""dashboard.py SOCKET DASHBOARDS TASKS ROUNDS: the time of a commit beside open dashboards and a scraper, and without.

One client creates and removes services as fast as it can. Each dashboard follows the watch stream, which carries those
changes, and asks for usage and a history as often as the page does. Metrics are scraped every second. It is measured
twice: in the swarm as it is (`small`), and with TASKS more tasks (`large`). Those stay pending, which keeps the planner
busy and makes each commit slower. Prints lines of METRIC VALUE for each round: SIZE-without and SIZE-with (the mean in
microseconds), SIZE-ratio, and in milliseconds `snapshot` and `change`.
"""

import json
import multiprocessing
import selectors
import socket
import sys
import time
from multiprocessing.synchronize import Event

from authorization import Client, request

DASHBOARD = ("127.0.0.1", 9000)
METRICS = ("127.0.0.1", 9323)
SECONDS = 3


def service(name: str, replicas: int) -> dict[str, object]:
    """Its tasks stay pending, so that no container competes for the cores."""
    template = {"ContainerSpec": {"Image": "busybox:latest"}, "Placement": {"Constraints": ["node.labels.none==1"]}}
    return {"Name": name, "Mode": {"Replicated": {"Replicas": replicas}}, "TaskTemplate": template}


def get(path: str, token: str) -> bytes:
    return f"GET {path} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {token}\r\n\r\n".encode()


def read_until(stream: socket.socket, marker: bytes) -> bytes:
    data = b""
    while marker not in data:
        part = stream.recv(1 << 20)
        if not part or b"HTTP/1.1 4" in part or b"HTTP/1.1 5" in part:
            raise SystemExit(f"the daemon answered {part[:1000]!r}")
        data += part
    return data


def watch(token: str) -> socket.socket:
    """Returns after the snapshot."""
    stream = socket.create_connection(DASHBOARD, timeout=30)
    stream.sendall(get("/swarmd/watch", token))
    read_until(stream, b"]}\n")
    return stream


def observe(token: str, count: int, ready: Event, done: Event) -> None:
    """Plays the dashboards and the scraper. It parses nothing, since browsers run on other machines."""
    polls = [socket.create_connection(DASHBOARD, timeout=30) for _ in range(count)]
    scraper = socket.create_connection(METRICS, timeout=30)
    selector = selectors.DefaultSelector()
    for connection in [scraper, *polls, *(watch(token) for _ in range(count))]:
        selector.register(connection, selectors.EVENT_READ, connection)
    ready.set()
    tick = 0
    while not done.is_set():
        for index, connection in enumerate(polls):
            if (tick + index) % 50 == 0:
                connection.sendall(get("/swarmd/usage?tasks=true", token))
            if (tick + index) % 100 == 25:
                connection.sendall(get("/swarmd/usage/history", token))
        if tick % 10 == 0:
            scraper.sendall(get("/metrics", token))
        tick += 1
        time.sleep(0.1)
        for key, _ in selector.select(0):
            part = key.data.recv(1 << 20)
            if not part or part.startswith((b"HTTP/1.1 4", b"HTTP/1.1 5")):
                raise SystemExit(f"the daemon answered {part[:1000]!r}")


def commit_time(client: Client) -> float:
    """Microseconds for a commit. Each new service is removed only after the next exists, so every line has a change."""
    count, began = 0, time.perf_counter()
    client.exchange(request("POST", "/services/create", service("churn0", 0)))
    while time.perf_counter() - began < SECONDS:
        count += 1
        client.exchange(request("POST", "/services/create", service(f"churn{count}", 0)))
        client.exchange(request("DELETE", f"/services/churn{count - 1}"))
    client.exchange(request("DELETE", f"/services/churn{count}"))
    return (time.perf_counter() - began) * 1e6 / (2 * count + 2)


def measure_stream(client: Client, token: str, delay: float) -> None:
    began = time.perf_counter()
    with watch(token) as stream:
        print(f"snapshot {(time.perf_counter() - began) * 1000:.1f}")
        time.sleep(delay)
        began = time.perf_counter()
        client.exchange(request("POST", "/services/create", service("noticed", 0)))
        read_until(stream, b'"noticed"')
        print(f"change {(time.perf_counter() - began) * 1000:.1f}")
    client.exchange(request("DELETE", "/services/noticed"))


def compare(client: Client, token: str, dashboards: int, size: str) -> None:
    without = commit_time(client)
    ready, done = multiprocessing.Event(), multiprocessing.Event()
    observers = multiprocessing.Process(target=observe, args=(token, dashboards, ready, done), daemon=True)
    observers.start()
    if not ready.wait(60):
        raise SystemExit("the dashboards did not open within 60 s")
    observed = commit_time(client)
    done.set()
    observers.join()
    if observers.exitcode != 0:
        raise SystemExit("a dashboard or the scraper failed")
    print(f"{size}-without {without:.1f}\n{size}-with {observed:.1f}")
    print(f"{size}-ratio {observed / without:.3f}", flush=True)


def main() -> None:
    client = Client(sys.argv[1])
    dashboards, tasks, rounds = (int(word) for word in sys.argv[2:5])
    created = client.exchange(request("POST", "/swarmd/tokens", {"Name": "dashboards", "Role": "viewer"}))
    token = json.loads(created)["Token"]
    names = [f"pending{index}" for index in range(tasks // 20)]
    for size, added in (("small", []), ("large", names)):
        for name in added:
            client.exchange(request("POST", "/services/create", service(name, 20)))
        # Warms up, and lets the planner create the tasks.
        commit_time(client)
        for _ in range(rounds):
            compare(client, token, dashboards, size)
    for number in range(10):
        # Long enough for the daemon to drop what it has encoded. The delays spread over the stream's interval.
        time.sleep(0.4)
        measure_stream(client, token, 0.015 * number)
    for path in ["/swarmd/tokens/dashboards", *(f"/services/{name}" for name in names)]:
        client.exchange(request("DELETE", path))


if __name__ == "__main__":
    main()
