"""Answers a manager's question whether an image may be deployed."""

import hmac
import json
import re
import threading
import time
from concurrent.futures import Future, ThreadPoolExecutor
from datetime import datetime
from http.server import ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import quote

import trivy
from rules import Finding, Rules, staleness
from web import Failure, Handler, NotFound, ask_node

# A manager waits for a minute at most.
WAIT_SECONDS: int = 45
KEPT_SCANS: int = 200
WAITING_SCANS: int = 32


class Scans:
    """Scans each digest once for each database. A scan goes on when its caller stops waiting."""

    def __init__(self, rules: Rules) -> None:
        self.rules: Rules = rules
        self.database: datetime | None = None
        self.scans: dict[tuple[str, datetime], Future[trivy.Scan]] = {}
        self.lock = threading.Lock()
        self.workers = ThreadPoolExecutor(2)

    def follow_database(self) -> None:
        while True:
            try:
                self.database = trivy.database_time()
            except Failure:
                pass  # The scans of the last database stay valid, and a new scan reports the failure.
            time.sleep(10)

    def get(self, image: str, digest: str, database: datetime) -> trivy.Scan:
        key: tuple[str, datetime] = (digest, database)
        image_id: str = "" if key in self.scans else ask_node(f"/images/{quote(image)}/json")["Id"]
        with self.lock:
            future: Future[trivy.Scan] | None = self.scans.pop(key, None)
            if future is None:
                done: list[tuple[str, datetime]] = [old for old, each in self.scans.items() if each.done()]
                if len(self.scans) - len(done) >= WAITING_SCANS:
                    raise Failure(f"{WAITING_SCANS} other images wait for their scan. Try again later")
                for old in done[:-KEPT_SCANS]:
                    del self.scans[old]
                future = self.workers.submit(self.scan, image_id or image)
            self.scans[key] = future
        try:
            return future.result(WAIT_SECONDS)
        except TimeoutError:
            raise Failure(f"its scan needs more than {WAIT_SECONDS} s, and goes on. Try again in a minute") from None
        finally:
            # A failure is reported once, and then tried again.
            if future.done() and future.exception():
                with self.lock:
                    self.scans.pop(key, None)

    def scan(self, image: str) -> trivy.Scan:
        result: trivy.Scan = trivy.scan(image)
        return trivy.Scan(self.rules.severe(result.findings), result.notes)

    def verdict(self, image: str, digest: str, stack: str) -> dict[str, Any]:
        try:
            database: datetime = self.database or trivy.database_time()
            scan: trivy.Scan = self.get(image, digest, database)
        except NotFound:
            reason: str = "the hook that answered lacks the image. Check that scanner_hook runs on this manager"
            return {"Allowed": False, "NeedsImage": True, "Reason": reason}
        except Failure as error:
            return {"Allowed": False, "Reason": f"it is not scanned yet: {error}"}
        found: list[Finding] = [each for each in scan.findings if self.rules.counts(each, stack)]
        lines: list[str] = [self.rules.describe(each, stack) for each in found]
        for line in lines:
            print(f"{image}: {line}")
        more: str = f"{len(lines)} findings, all in the log of scanner_hook: " if len(lines) > 2 else ""
        warning: str = "; ".join(staleness(database) + scan.notes)
        return {"Allowed": not found, "Reason": more + "; ".join(lines[:2]), "Warning": warning}


class Hook(Handler):
    scans: Scans
    authorization: bytes

    def do_POST(self) -> None:
        try:
            query: Any = self.read_json(65536)
            if not hmac.compare_digest(self.headers.get("Authorization", "").encode(), self.authorization):
                reason: str = "the image policy lacks the scanner's token: set it with --scanner-token-file"
                return self.respond(200, json.dumps({"Allowed": False, "Reason": reason}))
            digest: str = query["Digest"]
            if not re.fullmatch("sha256:[0-9a-f]{64}", digest):
                raise ValueError("Digest is not a SHA-256 digest")
            # A build without a name has only an ID.
            image: str = f"{query['Repository']}@{digest}" if query["Repository"] else query["Image"]
        except (KeyError, TypeError, ValueError) as error:
            return self.respond(400, f"invalid request: {error!r}\n", "text/plain")
        self.respond(200, json.dumps(self.scans.verdict(image, digest, query.get("Stack") or "") | {"Local": True}))


if __name__ == "__main__":
    token: bytes = Path("/run/secrets/token").read_bytes().strip()
    Hook.scans, Hook.authorization = Scans(Rules.load()), b"Bearer " + token
    threading.Thread(target=Hook.scans.follow_database, daemon=True).start()
    ThreadingHTTPServer.request_queue_size = 256
    ThreadingHTTPServer(("", 8080), Hook).serve_forever()
