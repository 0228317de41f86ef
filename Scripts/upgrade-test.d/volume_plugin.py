"""The volume plugin `mock`, for a node of a test cluster. The arguments name the volumes that it has at its start."""

import http.server
import json
import os
import socketserver
import sys

volumes: set[str] = set()


class Plugin(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        request = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}") or {}
        name = request.get("Name", "")
        if self.path == "/VolumeDriver.Create":
            volumes.add(name)
        answers = {
            "/Plugin.Activate": {"Implements": ["VolumeDriver"]},
            "/VolumeDriver.Get": {"Volume": {"Name": name}} if name in volumes else {"Err": "no such volume"},
            "/VolumeDriver.List": {"Volumes": [{"Name": volume} for volume in volumes]},
        }
        body = json.dumps(answers.get(self.path, {})).encode()
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


if __name__ == "__main__":
    volumes.update(sys.argv[1:])
    os.makedirs("/run/docker/plugins", exist_ok=True)
    socketserver.UnixStreamServer("/run/docker/plugins/mock.sock", Plugin).serve_forever()
