"""A webhook receiver that checks signatures with the Standard Webhooks library: webhook_receiver.py DIRECTORY.

It reads the secret from DIRECTORY/secret and appends each request to DIRECTORY/requests.json. It answers 503 while
DIRECTORY/refuse exists, and 401 to a wrong signature.
"""

import json
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from standardwebhooks.webhooks import Webhook, WebhookVerificationError

directory = Path(sys.argv[1])


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["content-length"]))
        try:
            Webhook((directory / "secret").read_text().strip()).verify(body, dict(self.headers))
            status = 503 if (directory / "refuse").exists() else 204
        except WebhookVerificationError:
            status = 401
        record = {"id": self.headers["webhook-id"], "from": self.client_address[0], "status": status}
        with (directory / "requests.json").open("a") as file:
            print(json.dumps(record | json.loads(body)), file=file)
        self.send_response(status)
        self.end_headers()


server = HTTPServer(("198.18.0.200", 8099), Handler)
(directory / "requests.json").touch()
server.serve_forever()
