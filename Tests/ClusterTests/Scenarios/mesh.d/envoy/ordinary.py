"""Sends requests that work without a proxy through the one of this namespace, and fails if a response differs."""

import socket
import sys


def ask(line: str, headers: str = "") -> bytes:
    """All that comes back. `line` is a request line with {} in place of the URL's scheme and host."""
    with socket.create_connection(("127.0.0.1", 15001), timeout=30) as connection:
        start = line.format(f"http://{sys.argv[1]}")
        connection.sendall(f"{start}\r\nHost: {sys.argv[1]}\r\nConnection: close\r\n{headers}\r\n".encode())
        return b"".join(iter(lambda: connection.recv(65536), b""))


def expect(response: bytes, part: bytes) -> None:
    if not response.startswith((b"HTTP/1.1 200", b"HTTP/1.0 200")) or part not in response:
        sys.exit(f"expected {part!r}, got {response[:400]!r}")


for method in ["LIST", "BAN", "PROPFIND", "VERSION-CONTROL"]:
    expect(ask(method + " {}/request HTTP/1.1"), f"{method} upgrade=None".encode())
for offer in ["TLS/1.2", "TLS/1.2, HTTP/1.1", "h2c", "h2", "SPDY/3.1", "websockex"]:
    expect(ask("GET {}/request HTTP/1.1", f"Connection: Upgrade\r\nUpgrade: {offer}\r\n"), b"GET upgrade=None")
expect(ask("GET {}/request HTTP/1.0"), b"GET")
expect(ask("GET {}/request HTTP/1.1", f"x_echo: {'x' * 64000}\r\n" * 2), b"x" * 64000)
expect(ask("GET {}/request HTTP/1.1", "x_echo: many\r\n" * 300), b"x_echo: many\r\n" * 300)
