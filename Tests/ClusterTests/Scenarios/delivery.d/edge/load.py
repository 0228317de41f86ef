"""load.py DIR HOST... sends HTTPS requests to node 1 until DIR/load.stop exists, for ten minutes at most.

For each host, one client keeps its connection, and one connects for each request. Neither retries.
DIR/load.json counts the results.
"""

import json
import socket
import ssl
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPException, HTTPSConnection
from pathlib import Path

directory, hosts = Path(sys.argv[1]), sys.argv[2:]
context = ssl.create_default_context(cafile=directory / "root.pem")
deadline = time.monotonic() + 600


class Connection(HTTPSConnection):
    def connect(self):
        self.sock = context.wrap_socket(socket.create_connection(("198.18.0.11", 443), 20), server_hostname=self.host)


def client(host, keeps_connection):
    results, connection = Counter(), Connection(host, context=context)
    while time.monotonic() < deadline and not (directory / "load.stop").exists():
        try:
            connection.request("GET", "/")
            response = connection.getresponse()
            results[f"{response.status} {response.read().decode().strip()}"] += 1
        except (OSError, HTTPException) as error:
            results[repr(error)] += 1
            connection.close()
        if not keeps_connection:
            connection.close()
        (directory / "load.started").touch()
        time.sleep(0.06)
    return results


with ThreadPoolExecutor() as pool:
    total = sum(pool.map(client, hosts * 2, [True] * len(hosts) + [False] * len(hosts)), Counter())
(directory / "load.json").write_text(json.dumps(total))
