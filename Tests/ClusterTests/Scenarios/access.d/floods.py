"""Clients that misbehave towards one node. Usage: floods.py NODE_FOLDER CHECK ARGUMENTS..."""

import contextlib
import ctypes
import json
import re
import resource
import socket
import struct
import sys
import threading
import time
import urllib.parse
from pathlib import Path

node = Path(sys.argv[1])
daemon = int((node / "swarmd.pid").read_text())
QUERY = b"\0\1\1\0\0\1\0\0\0\0\0\0\x0cflood_client\0\0\1\0\1"
FRAMED = struct.pack(">H", len(QUERY)) + QUERY


@contextlib.contextmanager
def growth(pid, subject, most):
    """Fails if the process's own memory grows by more than `most` MiB. It closes the sockets in the list it yields."""

    def size():
        return int(re.search(r"RssAnon:\s+(\d+)", Path(f"/proc/{pid}/status").read_text())[1]) >> 10

    before, links, start = size(), [], time.monotonic()
    yield links
    grown = size() - before
    for link in links:
        link.close()
    print(f"-- {subject}: {grown} MiB in {time.monotonic() - start:.0f} s", flush=True)
    assert grown <= most, f"more than {most} MiB"


def enter(pid):
    with open(f"/proc/{pid}/ns/net") as namespace:
        assert ctypes.CDLL(None).setns(namespace.fileno(), 0) == 0


def ask_many(count):
    """Sends queries without waiting, ends its input, and reads every answer."""
    with socket.create_connection(("127.0.0.11", 53), timeout=20) as link, link.makefile("rb") as source:
        threading.Thread(target=lambda: (link.sendall(FRAMED * count), link.shutdown(socket.SHUT_WR))).start()
        answers = 0
        while length := source.read(2):
            answers += source.read(int.from_bytes(length))[6:8] == b"\0\1"
        assert answers == count, f"{answers} of {count} answers"


def dns(client, neighbour):
    holder = int((node / "holder.pid").read_text())
    keeper = int(Path(f"/proc/{holder}/root/run/swarmd/keeper.pid").read_text())
    enter(client)
    ask_many(10_000)
    with growth(keeper, "600 connections that read no DNS answer", 24) as links:
        for _ in range(600):
            links.append(socket.socket())
            links[-1].setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1024)
            links[-1].setblocking(False)
            links[-1].connect_ex(("127.0.0.11", 53))
        end = time.monotonic() + 4
        while time.monotonic() < end:
            for link in links:
                with contextlib.suppress(OSError):
                    link.send(FRAMED * 100)
            time.sleep(0.02)
        enter(neighbour)
        start = time.monotonic()
        ask_many(1)
        print(f"-- the neighbour's answer took {time.monotonic() - start:.3f} s")


def connect(head, token=None):
    link = socket.socket(socket.AF_UNIX)
    link.settimeout(30)
    link.connect(str(node / "swarmd.sock"))
    login = f"Authorization: Bearer {token}\r\n" if token else ""
    link.sendall(f"{head}\r\nHost: d\r\n{login}\r\n".encode())
    return link


def frame(kind, flags, stream, data=b""):
    return len(data).to_bytes(3) + struct.pack(">BBI", kind, flags, stream) + data


def field(number, data):
    def varint(value):
        return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + varint(value >> 7)

    return varint(number << 3 | 2) + varint(len(data)) + data


class Builder:
    """A gRPC connection that obeys flow control."""

    def __init__(self, token):
        self.link = connect("POST /grpc HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: h2c", token)
        self.source, self.room, self.stream = self.link.makefile("rb"), 65535, -1
        while self.source.readline().strip():
            pass
        self.link.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0))
        self.receive()
        self.link.sendall(frame(4, 1, 0))

    def close(self):
        self.source.close()
        self.link.close()

    def receive(self):
        head = self.source.read(9)
        if len(head) < 9:
            raise ConnectionError
        data = self.source.read(int.from_bytes(head[:3]))
        if head[3] == 8 and head[5:] == bytes(4):
            self.room += int.from_bytes(data)

    def call(self, method, message, is_last):
        self.stream += 2
        head = {":method": "POST", ":scheme": "http", ":authority": "d", ":path": method, "te": "trailers"}
        head |= {"content-type": "application/grpc", "buildkit-controlapi-buildid": f"build{self.stream}"}
        block = b"".join(bytes([0, len(k)]) + k.encode() + bytes([len(v)]) + v.encode() for k, v in head.items())
        self.link.sendall(frame(1, 4, self.stream, block))
        while message:
            while self.room == 0:
                self.receive()
            size = min(len(message), self.room, 16384)
            self.link.sendall(frame(0, int(is_last and size == len(message)), self.stream, message[:size]))
            message, self.room = message[size:], self.room - size


def builds(viewer, deployer):
    # The bulk is bytes and no text, which a debug build takes long to decode.
    options = field(2, b"dockerfile.v0") + field(15, bytes(200_000))
    whole = b"\0" + len(options).to_bytes(4) + options
    solve, workers = "/moby.buildkit.v1.frontend.LLBBridge/Solve", "/moby.buildkit.v1.Control/ListWorkers"
    for subject, token, method, message, most in (
        ("a viewer's builds", viewer, solve, whole, 20),
        ("a viewer's unfinished messages", viewer, workers, whole[:-1], 80),
        ("a deployer's unfinished builds", deployer, solve, whole, 80),
    ):
        with growth(daemon, subject, most) as links:
            # Each connection sends 24 MB.
            for _ in range(most // 16 + 1):
                with contextlib.suppress(ConnectionError):
                    links.append(Builder(token))
                    for _ in range(120):
                        links[-1].call(method, message, is_last=message == whole)
    with growth(daemon, "unfinished frames of 8 MiB", 20) as links:
        for _ in range(30):
            with contextlib.suppress(OSError):
                links.append(Builder(viewer))
                links[-1].link.sendall(frame(0, 0, 1, bytes(8 << 20))[:-1])


def followers(deployer):
    """The lines end nowhere, so each follower's fragments wait for the rest."""
    with growth(daemon, "30 followers of a line of 8 MB", 100) as links:
        links += [connect("GET /services/flood_line/logs?stdout=1&follow=1 HTTP/1.1", deployer) for _ in range(30)]
        time.sleep(6)


def heads():
    def create(size):
        """dockerode repeats the body in the URL."""
        template = {"ContainerSpec": {"Image": "busybox:latest", "Env": [f"V{n}={'x' * 990}" for n in range(size)]}}
        body = json.dumps({"Name": "flood_url", "TaskTemplate": template, "Mode": {"Replicated": {"Replicas": 0}}})
        query = urllib.parse.urlencode({"Name": "flood_url", "TaskTemplate": json.dumps(template)})
        head = f"POST /services/create?{query} HTTP/1.1\r\nContent-Type: application/json\r\nConnection: close"
        with connect(f"{head}\r\nContent-Length: {len(body)}") as link, link.makefile("rb") as source:
            link.sendall(body.encode())
            return source.read().decode()

    assert (answer := create(900)).startswith("HTTP/1.1 201"), answer
    assert (answer := create(1100)).startswith("HTTP/1.1 431") and "limit of 1 MiB" in answer, answer
    with growth(daemon, "128 unfinished URLs of 1 MB", 80) as links:
        for _ in range(128):
            links.append(socket.socket(socket.AF_UNIX))
            links[-1].connect(str(node / "swarmd.sock"))
            links[-1].sendall(b"GET /" + b"x" * 1_000_000)


resource.setrlimit(resource.RLIMIT_NOFILE, (2048, 2048))
{"dns": dns, "builds": builds, "followers": followers, "heads": heads}[sys.argv[2]](*sys.argv[3:])
