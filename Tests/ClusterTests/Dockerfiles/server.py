"""Serves files and git repositories to ADD."""
import functools
import gzip
import http.server
import subprocess
import threading


class Handler(http.server.SimpleHTTPRequestHandler):
    """Speaks git's smart protocol, because a shallow fetch needs it."""

    def do_GET(self) -> None:
        repository, found, _ = self.path.partition("/info/refs?")
        if found:
            self.upload_pack(repository, "advertisement", ["--advertise-refs"], b"001e# service=git-upload-pack\n0000")
        else:
            super().do_GET()

    def do_POST(self) -> None:
        self.upload_pack(self.path.removesuffix("/git-upload-pack"), "result", [], b"")

    def upload_pack(self, repository: str, kind: str, flags: list[str], prefix: bytes) -> None:
        request = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.headers.get("Content-Encoding") == "gzip":
            request = gzip.decompress(request)
        command = ["git", "upload-pack", "--stateless-rpc", *flags, self.translate_path(repository)]
        result = subprocess.run(command, input=request, capture_output=True, timeout=60)
        self.send_response(200 if result.stdout else 404)
        self.send_header("Content-Type", f"application/x-git-upload-pack-{kind}")
        self.end_headers()
        self.wfile.write(prefix + result.stdout)

    def log_message(self, format: str, *args: object) -> None:
        pass


@functools.cache
def serve(address: str, folder: str) -> str:
    """Starts the server on first use, and returns its URL."""
    server = http.server.ThreadingHTTPServer((address, 0), functools.partial(Handler, directory=folder))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://{address}:{server.server_port}"
