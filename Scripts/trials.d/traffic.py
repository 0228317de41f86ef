"""Sends requests to abrupt_server.py until SIGTERM or the end of its input, and never retries one.

For each line of input, and at the end, it prints one line of JSON: the requests of each kind, and the failures.
"""

import argparse
import collections
import itertools
import json
import signal
import socket
import sys
import threading
import time

TIMEOUT_SECONDS = 30
# As connection pools do, a keep-alive client renews its connection from time to time.
REQUESTS_PER_CONNECTION = 20
LISTED_FAILURES = 20


class Traffic:
    def __init__(self, hosts: list[str], port: int) -> None:
        self.hosts, self.port = hosts, port
        self.stopped = threading.Event()
        self.lock = threading.Lock()
        self.requests: collections.Counter[str] = collections.Counter()
        self.failures: list[str] = []

    def client(self, kind: str, path: str, requests: int, pause: float, first_host: int) -> None:
        for host in itertools.islice(itertools.cycle(self.hosts), first_host, None):
            try:
                with socket.create_connection((host, self.port), TIMEOUT_SECONDS) as connection:
                    for number in range(requests):
                        self.get(connection, path, closes=number == requests - 1)
                        with self.lock:
                            self.requests[kind] += 1
                        if self.stopped.wait(pause):
                            return
            except (OSError, EOFError) as error:
                with self.lock:
                    self.failures.append(f"{time.strftime('%T')} {kind} to {host}: {error!r}")
                if self.stopped.wait(pause):
                    return

    @staticmethod
    def get(connection: socket.socket, path: str, closes: bool) -> None:
        header = "Connection: close\r\n" if closes else ""
        connection.sendall(f"GET {path} HTTP/1.1\r\n{header}\r\n".encode())
        response = b""
        while True:
            part = connection.recv(65536)
            if not part:
                raise EOFError(f"closed after {len(response)} bytes")
            response += part
            head, separator, body = response.partition(b"\r\n\r\n")
            if separator and len(body) >= int(head.split()[-1]):
                return

    def report(self) -> None:
        with self.lock:
            failures = {"failed": len(self.failures), "failures": self.failures[:LISTED_FAILURES]}
            print(json.dumps({"requests": self.requests, **failures}), flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--pause", type=float, default=0.05, help="seconds between a client's requests")
    parser.add_argument("--slow", type=int, default=4000, help="milliseconds for a download or a late response")
    parser.add_argument("port", type=int)
    parser.add_argument("hosts", nargs="+")
    options = parser.parse_args()
    traffic = Traffic(options.hosts, options.port)
    clients = [("new", "/", 1)] * 3 + [("kept", "/", REQUESTS_PER_CONNECTION)] * 6
    clients += [("download", f"/download/{options.slow}", 1)] * 2 + [("late", f"/late/{options.slow}", 1)]
    threads = [threading.Thread(target=traffic.client, args=(*c, options.pause, n)) for n, c in enumerate(clients)]
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    for thread in threads:
        thread.start()
    try:
        for _ in sys.stdin:
            traffic.report()
    except KeyboardInterrupt:
        pass
    traffic.stopped.set()
    for thread in threads:
        thread.join()
    traffic.report()
    return 1 if traffic.failures or len(traffic.requests) < len({c[0] for c in clients}) else 0


if __name__ == "__main__":
    sys.exit(main())
