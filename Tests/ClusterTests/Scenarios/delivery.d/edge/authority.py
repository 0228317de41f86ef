"""Pebble on loopback, behind a front that can refuse requests. LegoTests runs `authority.py FOLDER`.

It prints the directory's URL, and requires an external account binding. While FOLDER/refuse holds `PATH STATUS`, it
refuses that path as Let's Encrypt does (letsencrypt/boulder, wfe2/wfe.go, sendError). Its renewal information follows
RFC 9773, and is due while FOLDER/revoked exists.
"""

import http.client
import http.server
import json
import os
import signal
import socket
import ssl
import subprocess
import sys
import time
from pathlib import Path


class Front(http.server.BaseHTTPRequestHandler):
    def answer(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        rule = Path("refuse").read_text().split() if Path("refuse").exists() else []
        if rule and self.path.startswith(rule[0]):
            kind = "rateLimited" if rule[1] == "429" else "serverInternal"
            problem = {"type": f"urn:ietf:params:acme:error:{kind}", "status": int(rule[1]), "detail": "not today"}
            return int(rule[1]), {"Retry-After": "7200"}, json.dumps(problem).encode()
        if self.path.startswith("/renewal/"):
            year = 2020 if Path("revoked").exists() else 2200
            window = {"start": f"{year}-01-01T00:00:00Z", "end": f"{year}-01-02T00:00:00Z"}
            return 200, {"Retry-After": "600"}, json.dumps({"suggestedWindow": window}).encode()
        pebble = http.client.HTTPSConnection("127.0.0.1", port, context=trust)
        pebble.request(self.command, self.path, body, dict(self.headers))
        response = pebble.getresponse()
        content = response.read()
        if self.path == "/dir":
            content = json.dumps({**json.loads(content), "renewalInfo": f"{origin}/renewal"}).encode()
        names = ("Content-Type", "Link", "Location", "Replay-Nonce")
        return response.status, {name: value for name, value in response.getheaders() if name in names}, content

    def do_GET(self):
        status, headers, content = self.answer()
        self.send_response(status)
        for name, value in {**headers, "Content-Length": str(len(content))}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(content)

    def do_HEAD(self):
        self.do_GET()

    def do_POST(self):
        self.do_GET()


def pebble_listens():
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


signal.alarm(600)
os.chdir(sys.argv[1])
request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=ca -keyout key -out crt"
subprocess.run([*request.split(), "-addext", "subjectAltName=IP:127.0.0.1"], check=True)
trust = ssl.create_default_context(cafile="crt")
# A socket that is bound and does not listen keeps the port for Pebble.
holder = socket.socket()
holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
holder.bind(("127.0.0.1", 0))
port = holder.getsockname()[1]
settings = {
    "listenAddress": f"127.0.0.1:{port}",
    "certificate": "crt",
    "privateKey": "key",
    "externalAccountBindingRequired": True,
    "externalAccountMACKeys": {"customer": "c2Vj" * 12},
}
Path("settings").write_text(json.dumps({"pebble": settings}))
os.environ.update(PEBBLE_VA_NOSLEEP="1", PEBBLE_VA_ALWAYS_VALID="1", PEBBLE_WFE_NONCEREJECT="0")
command = "setpriv --pdeathsig KILL pebble -config settings"
process = subprocess.Popen(command.split(), stdout=sys.stderr)
while not pebble_listens():
    assert process.poll() is None
    time.sleep(0.05)
server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Front)
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain("crt", "key")
server.socket = tls.wrap_socket(server.socket, server_side=True)
origin = f"https://127.0.0.1:{server.server_port}"
print(f"{origin}/dir", end="", flush=True)
server.serve_forever()
