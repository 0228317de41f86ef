"""flood.py SOCKET MARKER [ROW...]: what one team sends with $TOKEN. It creates MARKER once its shares are full."""

import os
import resource
import socket
import sys
import time
from contextlib import suppress
from pathlib import Path

from growth_table import ROWS, STACK, Client, RefusedError, load, plan

PATH, MARKER, NAMES = sys.argv[1], Path(sys.argv[2]), sys.argv[3:]
TOKEN = os.environ["TOKEN"]
MIB = 1 << 20
client = Client(PATH, TOKEN)
held = []


def head(line, length=0):
    headers = f"Host: engine\r\nAuthorization: Bearer {TOKEN}\r\nContent-Length: {length}\r\n"
    return f"{line} HTTP/1.1\r\n{headers}\r\n".encode()


def abandon(data, count):
    """Sends as much as the manager takes, and never reads."""
    for _ in range(count):
        connection = socket.socket(socket.AF_UNIX)
        connection.settimeout(0.2)
        held.append(connection)
        with suppress(OSError):
            connection.connect(PATH)
            connection.sendall(data)


def leave_unfinished(connections, bodies):
    abandon(head("GET /services")[:-2], connections)
    abandon(head("POST /services/create", 8 * MIB) + b'{"Name":"' + b"a" * (7 * MIB), bodies)
    abandon(head("GET /events"), connections)


def send_malformed():
    for target, size in (("/services/create", 8), ("/swarmd/rehearsal", 8), (f"/swarmd/stacks/{STACK}/check", 23)):
        for item in ("0,", "{},", "["):
            try:
                client.call("POST", target, '{"Files":[' + item * ((size * MIB - 20) // len(item)) + "0]}")
            except RefusedError:
                continue
            sys.exit(f"FAILED: {target} accepted a list of {item}")


def send_largest():
    for row in ROWS:
        if "admin" in row.flags or (NAMES and row.name not in NAMES):
            continue
        began = time.monotonic()
        plan(client, row, row.limit, 0)
        with load(client, row, row.limit):
            for target in ("/services?status=1", "/tasks", "/swarmd/mounts", f"/swarmd/explain/{STACK}"):
                client.call("GET", target)
            plan(client, row, row.limit, 1)
        print(f"   {row.name} at {row.limit}: {time.monotonic() - began:.0f} s", flush=True)


_, most = resource.getrlimit(resource.RLIMIT_NOFILE)
resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
send_malformed()
leave_unfinished(connections=200, bodies=1)
send_largest()
leave_unfinished(connections=600, bodies=80)
MARKER.touch()
# The manager ends unfinished requests, which frees places. The marker goes with the cluster.
while MARKER.exists():
    abandon(head("GET /events"), 10)
    time.sleep(1)
