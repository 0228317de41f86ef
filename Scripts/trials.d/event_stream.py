"""Collects a node's events as they happen, which costs its daemon less than polling."""

import contextlib
import http.client
import json
import socket
import threading
import urllib.parse
from typing import Any

from ground import Ground, Refused, Unix


class EventStream:
    def __init__(self, ground: Ground, node: int, **filters: str) -> None:
        self.events: list[dict[str, Any]] = []
        connection = Unix(ground.socket_of(node), 60)
        query = urllib.parse.quote(json.dumps({key: [value] for key, value in filters.items()}))
        connection.request("GET", f"/events?filters={query}")
        self.socket = connection.sock
        self.response = connection.getresponse()
        if self.response.status != 200:
            raise Refused(self.response.status, f"node {node} does not send its events")
        self.socket.settimeout(None)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self) -> None:
        with self.socket, self.response, contextlib.suppress(OSError, http.client.HTTPException):
            for line in self.response:
                self.events.append(json.loads(line))

    def close(self) -> None:
        with contextlib.suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)
        self.reader.join()
