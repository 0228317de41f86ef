"""Receives the nodes' nightly scans and serves their metrics, beside Trivy's own server."""

import json
import threading
from datetime import datetime
from http.server import ThreadingHTTPServer

import database
from reports import Reports
from rules import Rules
from web import Handler


class Server(Handler):
    reports: Reports

    def do_GET(self) -> None:
        self.respond(200, self.reports.metrics(database.recorded_time("UpdatedAt")), "text/plain; version=0.0.4")

    def do_POST(self) -> None:
        updated: datetime | None = database.recorded_time("UpdatedAt")
        if updated is None:
            return self.respond(503, "there is no database", "text/plain")
        try:
            self.respond(200, json.dumps(self.reports.add(self.read_json(64 << 20), updated)))
        except (KeyError, TypeError, ValueError, OSError) as error:
            self.respond(400, f"cannot keep the report: {error!r}", "text/plain")


if __name__ == "__main__":
    Server.reports = Reports(Rules.load())
    ThreadingHTTPServer.request_queue_size = 256
    threading.Thread(target=ThreadingHTTPServer(("", 8080), Server).serve_forever, daemon=True).start()
    database.serve()
