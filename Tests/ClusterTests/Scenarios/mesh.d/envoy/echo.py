"""A server on loopback that returns the caller's identity, answers /slow late, and echoes a line after an upgrade.

At /request, it takes any method and describes the request.
"""

import http.client
import time
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Echo(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def __getattr__(self, name: str) -> Callable[[], None]:
        if not name.startswith("do_"):
            raise AttributeError(name)
        return self.describe

    def describe(self) -> None:
        body = f"{self.command} upgrade={self.headers['Upgrade']}\n".encode()
        self.send_response(200)
        for value in self.headers.get_all("x_echo", []):
            self.send_header("x_echo", value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        if self.path == "/request":
            self.describe()
            return
        if self.headers["Upgrade"] == "websocket":
            self.wfile.write(b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
            self.wfile.write(self.rfile.readline())
            self.close_connection = True
            return
        if self.path == "/slow":
            # Envoy's default limit is 15 s.
            time.sleep(16)
        body = f"{self.headers['X-Forwarded-Client-Cert']}\n".encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


vars(http.client)["_MAXHEADERS"] = 1000
ThreadingHTTPServer(("127.0.0.1", 8080), Echo).serve_forever()
