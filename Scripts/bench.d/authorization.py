"""authorization.py SOCKET [TOKENS] [REQUESTS]: the time of a request with a token, against the same one without.

The two kinds take turns on one connection, in a swarm that has TOKENS tokens. Prints lines of METRIC VALUE for each
round: NAME-without and NAME-with, the mean in microseconds, and NAME-ratio. The mean includes the renewals of the
daemon's copy of the tokens, which a median would hide.
"""

import json
import socket
import sys
import time
from concurrent.futures import ThreadPoolExecutor

ROUNDS = 9
SERVICE = {
    "Name": "authorized",
    "Mode": {"Replicated": {"Replicas": 0}},
    "TaskTemplate": {"ContainerSpec": {"Image": "busybox:latest"}},
}


class Client:
    """As little HTTP as possible, so that the client's own time does not hide the daemon's."""

    def __init__(self, path: str) -> None:
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(60)
        self.socket.connect(path)

    def exchange(self, message: bytes) -> bytes:
        self.socket.sendall(message)
        data = b""
        while part := self.socket.recv(65536):
            data += part
            head, separator, body = data.partition(b"\r\n\r\n")
            length = head.lower().partition(b"content-length:")[2].partition(b"\r")[0]
            if separator and len(body) >= int(length or 0):
                if not head.startswith(b"HTTP/1.1 2"):
                    raise SystemExit(f"the daemon answered {data!r}")
                return body
        raise SystemExit("the daemon closed the connection")


def request(method: str, target: str, document: object = None, token: str = "") -> bytes:
    body = "" if document is None else json.dumps(document)
    header = f"Authorization: Bearer {token}\r\n" if token else ""
    return f"{method} {target} HTTP/1.1\r\nHost: d\r\n{header}Content-Length: {len(body)}\r\n\r\n{body}".encode()


def compare(client: Client, name: str, cycle: list[tuple[str, str, object]], token: str, count: int) -> None:
    """Repeats the requests of the cycle, alternately without and with the token."""
    messages = [[request(*step, token=secret) for step in cycle] for secret in ("", token)]
    for round_number in range(ROUNDS + 1):
        nanoseconds = [0, 0]
        for index in range(2 * count):
            began = time.perf_counter_ns()
            for message in messages[index % 2]:
                client.exchange(message)
            nanoseconds[index % 2] += time.perf_counter_ns() - began
        without, with_token = (total / 1000 / count / len(cycle) for total in nanoseconds)
        # The first round warms up.
        if round_number > 0:
            print(f"{name}-without {without:.1f}\n{name}-with {with_token:.1f}")
            print(f"{name}-ratio {with_token / without:.3f}")


def main() -> None:
    path = sys.argv[1]
    tokens = int(sys.argv[2]) if len(sys.argv) > 2 else 100
    count = int(sys.argv[3]) if len(sys.argv) > 3 else 3000
    names = [f"bench{index}" for index in range(tokens)]

    def create(name: str) -> str:
        body = Client(path).exchange(request("POST", "/swarmd/tokens", {"Name": name, "Role": "deployer"}))
        return str(json.loads(body)["Token"])

    with ThreadPoolExecutor(50) as pool:
        token = list(pool.map(create, names))[-1]
        client = Client(path)
        creation, removal = ("POST", "/services/create", SERVICE), ("DELETE", "/services/authorized", None)
        client.exchange(request(*creation))
        compare(client, "ping", [("GET", "/_ping", None)], token, count)
        compare(client, "inspect", [("GET", "/services/authorized", None)], token, count)
        client.exchange(request(*removal))
        compare(client, "write", [creation, removal], token, max(1, count // 20))
        list(pool.map(lambda name: Client(path).exchange(request("DELETE", f"/swarmd/tokens/{name}")), names))


if __name__ == "__main__":
    main()
