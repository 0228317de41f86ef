"""Registries on the LAN, which log each request as `PORT METHOD PATH AUTHORIZATION`.

Tokens follow distribution's docs/content/spec/auth/token.md. The token server has its own port, as in GitLab's
doc/administration/packages/container_registry.md. Indexes follow image-index.md of the OCI image specification, and
the wrong label is the one that containerd's core/images/mediatypes.go allows for.
"""

import gzip
import hashlib
import http.server
import json
import pathlib
import ssl
import sys
import threading

WORK, HOST, OCI = pathlib.Path(sys.argv[1]), "198.18.0.200", "application/vnd.oci.image."
# By a registry's port. 5441 to 5446 use TLS, and 5446 only version 1.0.
TOKEN_SERVERS = {5080: "http:5081", 5082: "http:5083", 5441: "https:5442", 5443: "https:5444", 5445: "http:5083"}
TAR = pathlib.Path(sys.argv[2]).read_bytes()
ARCHITECTURE = sys.argv[3]
documents = {}


def add(content, kind, tag=None):
    content = content if isinstance(content, bytes) else json.dumps(content).encode()
    digest = "sha256:" + hashlib.sha256(content).hexdigest()
    documents[digest] = documents[tag] = (content, kind)
    return {"mediaType": kind, "digest": digest, "size": len(content)}


def image(architecture, variant=""):
    platform = {"os": "linux", "architecture": architecture, "variant": variant}
    # Its own padding, so that no node has unpacked this layer before.
    tar = TAR + bytes(1024)
    rootfs = {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256(tar).hexdigest()]}
    config = {**platform, "rootfs": rootfs, "config": {"Env": ["PATH=/bin", f"CHOSEN={architecture}{variant}"]}}
    layer = add(gzip.compress(tar, 1, mtime=0), "application/vnd.docker.image.rootfs.diff.tar")
    manifest = {"schemaVersion": 2, "config": add(config, OCI + "config.v1+json"), "layers": [layer]}
    return {**add(manifest, OCI + "manifest.v1+json"), "platform": platform}


def index(*entries, tag=None):
    return add({"schemaVersion": 2, "manifests": entries}, OCI + "index.v1+json", tag)


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        port, login = self.server.server_port, self.headers.get("Authorization", "")
        with (WORK / "requests").open("a") as log:
            print(port, self.command, self.path, login, file=log)
        if self.path.startswith("/token"):
            self.answer(200 if login == "Basic Y2k6ZXhhbXBsZQ==" else 401, b'{"token": "good"}')
        elif login != "Bearer good":
            realm = TOKEN_SERVERS.get(port, ":").replace(":", f"://{HOST}:")
            self.answer(401, b"{}", **{"WWW-Authenticate": f'Bearer realm="{realm}/token"'})
        elif "/moved/" in self.path:
            self.answer(307, b"", Location=f"http://{HOST}:5082{self.path}")
        else:
            content, kind = documents.get(self.path.rpartition("/")[2], (b"{}", "application/json"))
            self.answer(200, content, **{"Content-Type": kind})

    do_HEAD = do_POST = do_GET

    def answer(self, status, body, **headers):
        self.send_response(status)
        for name, value in {**headers, "Content-Length": len(body)}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def handle(self):
        if isinstance(self.request, ssl.SSLSocket) or self.request.recv(1, 2) != b"\x16":
            super().handle()


index(image("s390x"), index(image(ARCHITECTURE, "v99"), image(ARCHITECTURE)), tag="nested")
index(image("s390x"), image("386"), tag="narrow")
for port in [*range(5080, 5084), *range(5441, 5447)]:
    server = http.server.ThreadingHTTPServer((HOST, port), Handler)
    if port > 5440:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        if port == 5446:
            tls.set_ciphers("ALL:@SECLEVEL=0")
            tls.minimum_version = tls.maximum_version = ssl.TLSVersion.TLSv1
        tls.load_cert_chain(WORK / "ca.crt", WORK / "key")
        server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever).start()
(WORK / "requests").touch()
