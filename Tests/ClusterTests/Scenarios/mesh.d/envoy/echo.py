"""A server on loopback that returns the caller's identity, answers /slow late, and echoes a line after an upgrade."""

import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Echo(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self) -> None:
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


ThreadingHTTPServer(("127.0.0.1", 8080), Echo).serve_forever()
