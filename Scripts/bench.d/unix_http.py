"""HTTP over a daemon's Unix socket, for benchmarks and scenarios."""

import http.client
import socket


def connect(path: str, timeout: float | None = None) -> socket.socket:
    peer = socket.socket(socket.AF_UNIX)
    # The timeout comes second, because a socket with one is refused at once while the daemon's backlog is full.
    peer.connect(path)
    peer.settimeout(timeout)
    return peer


class Connection(http.client.HTTPConnection):
    def __init__(self, path: str, timeout: float | None = None) -> None:
        super().__init__("engine", timeout=timeout)
        self.path = path

    def connect(self) -> None:
        self.sock = connect(self.path, self.timeout)
