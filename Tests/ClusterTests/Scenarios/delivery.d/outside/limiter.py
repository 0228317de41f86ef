"""Docker Hub's pull limit in front of a real registry: limiter.py FOLDER PORT REGISTRY.

As in content/manuals/docker-hub/usage/pulls.md of docker/docs, a GET of a manifest counts and a HEAD does not. Each
such request with a login is a line in FOLDER/counted, and gets status 429 while FOLDER/limited exists.
"""

import http.client
import http.server
import pathlib
import sys

FOLDER = pathlib.Path(sys.argv[1])
REFUSAL = b'{"errors":[{"code":"TOOMANYREQUESTS","message":"You have reached your pull rate limit."}]}'


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.command == "GET" and "/manifests/" in self.path and "Authorization" in self.headers:
            with (FOLDER / "counted").open("a") as log:
                print(self.path, file=log)
            if (FOLDER / "limited").exists():
                return self.answer(429, [("ratelimit-remaining", "0;w=21600")], REFUSAL)
        registry = http.client.HTTPConnection(sys.argv[3])
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        registry.request(self.command, self.path, body, dict(self.headers))
        response = registry.getresponse()
        return self.answer(response.status, response.getheaders(), response.read())

    do_HEAD = do_POST = do_PUT = do_GET

    def answer(self, status, headers, body):
        self.send_response(status)
        for name, value in headers:
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def handle(self):
        # A client tries TLS first.
        if self.request.recv(1, 2) != b"\x16":
            super().handle()


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[2])), Handler).serve_forever()
