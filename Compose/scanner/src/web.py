"""HTTP with JSON: the node's API, the stack's server, and the base of the two listeners."""

import json
import socket
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler
from typing import Any


class Failure(Exception):
    """Its text is for the user."""


class NotFound(Failure):
    pass


class NodeConnection(HTTPConnection):
    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(self.timeout)
        self.sock.connect("/var/run/docker.sock")


def exchange(connection: HTTPConnection, name: str, path: str, body: Any = None) -> Any:
    try:
        connection.request("GET" if body is None else "POST", path, None if body is None else json.dumps(body).encode())
        response = connection.getresponse()
        text: bytes = response.read()
        if response.status != 200:
            kind: type[Failure] = NotFound if response.status == 404 else Failure
            raise kind(f"{name} answered with status {response.status}: {text[:300].decode(errors='replace').strip()}")
        return json.loads(text)
    except (OSError, HTTPException, ValueError) as error:
        raise Failure(f"{name} does not answer: {error}") from None
    finally:
        connection.close()


def ask_node(path: str) -> Any:
    return exchange(NodeConnection("localhost", timeout=8), "the node", path)


def ask_server(port: int, path: str, body: Any = None) -> Any:
    return exchange(HTTPConnection("server", port, timeout=5 if body is None else 60), "scanner_server", path, body)


class Handler(BaseHTTPRequestHandler):
    timeout = 60

    def read_json(self, limit: int) -> Any:
        length: int = int(self.headers.get("Content-Length", "0"))
        if not 0 < length <= limit:
            raise ValueError(f"the body must have 1 to {limit} bytes")
        return json.loads(self.rfile.read(length))

    def respond(self, status: int, text: str, kind: str = "application/json") -> None:
        body: bytes = text.encode(errors="replace")
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: Any) -> None:
        pass
