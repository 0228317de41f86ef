"""One conversation of a BuildKit client, with one kind of fault. Scripts/protos/buildkit names the fields."""

import contextlib
import functools
import io
import random
import select
import socket
import tarfile
import time
import urllib.parse
from typing import Any

import mutate
from grpc_peer import Message, Peer, encode, exceptions, framed, upgrade

CONTROL, BRIDGE = "/moby.buildkit.v1.Control/", "/moby.buildkit.v1.frontend.LLBBridge/"
# The daemon must answer every call despite these. After the others, it may wait for the client.
ANSWERED = ["none", "options", "entries", "packets", "packet values", "packet bytes"]
FAULTS = [*ANSWERED, "calls", "call values", "call bytes", "frames", "reset", "close"]
DOCKERFILES = {
    "copy": "FROM scratch\nCOPY . /\n",
    "secret": "FROM busybox:latest\nCOPY file /\nRUN --mount=type=secret,id=key test -s /run/secrets/key\n",
    "login": "FROM 127.0.0.1:1/absent\n",
}
OPTIONS = """filename target force-network-mode shm-size ulimit memory cpushares build-arg:A build-arg:BUILDKIT_SYNTAX
    build-arg:SOURCE_DATE_EPOCH label:a context no-cache platform image-resolve-mode add-hosts dockerfilekey""".split()
NUMBERS = [0, 1, 2, 3, 4, -1, 1 << 27, 1 << 31, (1 << 31) - 1, (1 << 32) - 1, (1 << 63) - 1, -(1 << 63)]
FILE, FOLDER, LINK = 0o644, 1 << 31 | 0o755, 1 << 27 | 0o777
REQUEST, DATA, FINISH = 1, 2, 3
ESCAPE = "fuzz-escape"
PATIENCE_SECONDS, QUIET_SECONDS = 90, 0.5


def pairs(options: dict[str, str]) -> list[Message]:
    return [{1: key, 2: value} for key, value in options.items()]


class Client:
    def __init__(self, path: str, name: str, outside: str = "", fault: str = "", token: str = "") -> None:
        """`name` is the seed and the session's ID. Links and paths that leave the context point at `outside`."""
        self.path, self.name, self.outside = path, name, outside
        self.rng = rng = random.Random(name)
        self.fault = fault or rng.choice(FAULTS)
        self.dockerfile = rng.choice(["copy", "copy", "copy", *DOCKERFILES])
        self.uses_bridge, self.uploads, self.is_nested = rng.random() < 0.7, rng.random() < 0.2, rng.random() < 0.3
        self.writes_left = rng.randrange(20)  # until a fault of the connection
        self.login = {"Authorization": f"Bearer {token}"} if token else {}
        self.links: dict[socket.socket, Peer] = {}
        self.control = self.connect("/grpc", {})
        self.session: Peer | None = None
        self.tunnel = 0
        self.calls: dict[int, str] = {}
        self.asked: set[str] = set()
        self.files: dict[int, list[bytes]] = {}

    def connect(self, route: str, headers: dict[str, str]) -> Peer:
        link = upgrade(self.path, route, self.login | headers)
        self.links[link] = Peer(route == "/grpc", functools.partial(self.write, link))
        return self.links[link]

    def open_session(self) -> None:
        headers = {"x-docker-expose-session-uuid": self.name}
        if self.is_nested:
            self.tunnel = self.control.call(CONTROL + "Session", headers)
            self.session = Peer(False, lambda data: self.control.send(self.tunnel, framed(encode({1: data}))))
        else:
            self.session = self.connect("/session", headers)

    # Faults.

    def write(self, link: socket.socket, data: bytes) -> None:
        self.writes_left -= 1
        fault = self.fault if self.writes_left == -1 else ""
        with contextlib.suppress(ConnectionError):
            if fault == "frames":
                data = mutate.some_bytes(self.rng, data, 2)
            link.sendall(data[: self.rng.randrange(len(data) + 1)] if fault == "close" else data)
        if fault == "close":
            del self.links[link]
            link.close()
        elif fault == "reset":
            peer = self.rng.choice([self.control, self.session or self.control])
            streams = [number for number, stream in peer.h2.streams.items() if stream.open]
            for stream in self.rng.sample(streams, min(len(streams), self.rng.randint(1, 3))):
                peer.h2.reset_stream(stream, self.rng.choice([0, 2, 8]))

    def changed(self, value: Any) -> Any:
        if isinstance(value, dict):
            return {key: self.changed(each) if self.rng.random() < 0.4 else each for key, each in value.items()}
        if isinstance(value, list):
            return [self.changed(each) for each in value]
        return self.rng.choice(NUMBERS if isinstance(value, int) else mutate.TEXTS)

    def disordered(self, items: list[Any]) -> list[Any]:
        items = list(items)
        for _ in range(self.rng.randint(1, 3)):
            item = items.pop(self.rng.randrange(len(items))) if items else {}
            for _ in range(self.rng.choice([0, 1, 2, 20])):
                items.insert(self.rng.randint(0, len(items)), item)
        return items

    def serialized(self, message: Message, side: str) -> bytes:
        fault = self.fault.removeprefix(side) if self.rng.random() < 0.2 else ""
        data = encode(self.changed(message) if fault == " values" else message)
        if fault != " bytes":
            return framed(data)
        if self.rng.random() < 0.2:
            return mutate.some_bytes(self.rng, framed(data), 2)
        return framed(mutate.some_bytes(self.rng, data, 2))

    # The session, on which the daemon calls.

    def entries(self, folder: str) -> list[tuple[str, int, str, bytes]]:
        """The path, mode, link target and content of each."""
        found = [("Dockerfile", FILE, "", DOCKERFILES[self.dockerfile].encode())] if folder != "context" else []
        found += [("d", FOLDER, "", b""), ("d/link", LINK, "../file", b""), ("file", FILE, "", self.name.encode())]
        if self.fault == "entries" and self.rng.random() < 0.5:
            ways = [self.outside, "../../..", "..", "d/../../../..", "link", "d/link", "d", "file"]
            found.append(("link", LINK, self.rng.choice(ways[:3]), b""))
            for _ in range(self.rng.randint(1, 3)):
                way = self.rng.choice(ways)
                name = self.rng.choice([f"{way}/{ESCAPE}", f"link/{ESCAPE}", way, "Dockerfile", ".dockerignore"])
                target = self.rng.choice(["", way, f"{way}/kept"])
                found.append((name, self.rng.choice([FILE, FILE, FOLDER, LINK]), target, b"x"))
        return found

    def archive(self) -> bytes:
        out = io.BytesIO()
        with tarfile.open(fileobj=out, mode="w") as archive:
            for name, mode, target, content in self.entries("upload"):
                info = tarfile.TarInfo(name)
                kind = {FOLDER: tarfile.DIRTYPE, LINK: tarfile.SYMTYPE}.get(mode)
                info.type, info.linkname = kind or (tarfile.LNKTYPE if target else tarfile.REGTYPE), target
                info.size = len(content) if info.isreg() else 0
                archive.addfile(info, io.BytesIO(content))
        return out.getvalue()

    def serve(self, session: Peer, stream: int, request: Message | None) -> None:
        def content(file: int) -> list[Message]:
            return [{1: DATA, 3: file, 4: self.files[stream][file]}, {1: DATA, 3: file}]

        method = session.headers[stream][":path"].rpartition("/")[2]
        self.asked.add(method)
        answers: list[Message] = []
        is_last = True
        if request is None:
            head = [(":status", "200"), ("content-type", "application/grpc")]
            if method in ("Check", "CheckAgent"):
                return session.h2.send_headers(stream, [*head, ("grpc-status", "12")], end_stream=True)
            session.h2.send_headers(stream, head)
            if method == "DiffCopy":
                entries = self.entries(session.headers[stream].get("dir-name", ""))
                self.files[stream] = [data for *_, data in entries]
                answers = [{1: 0, 2: {1: n, 2: mode, 5: len(data), 6: 1, 7: to}} for n, mode, to, data in entries]
                answers.append({1: 0})
                # A damaged list may draw no requests, so its files follow unasked.
                if is_last := self.fault.startswith("packet"):
                    answers += [part for file, entry in enumerate(entries) if entry[3] for part in content(file)]
            elif method == "Pull":
                answers = [{1: (data := self.archive())[:700]}, {1: data[700:]}]
            else:
                answers = [{"GetSecret": {1: "secret"}, "Credentials": {1: "user", 2: "password"}}[method]]
        elif method != "DiffCopy" or self.fault.startswith("packet"):
            return
        elif request.get(1) == REQUEST:
            answers, is_last = content(request.get(3, 0)), False
        else:
            answers = [{1: FINISH}]
        if self.fault == "packets" and self.rng.random() < 0.4:
            unasked = [{1: DATA, 3: self.rng.choice(NUMBERS), 4: "x"} for _ in range(self.rng.randrange(2))]
            answers = self.disordered(answers + unasked)
        session.send(stream, b"".join(self.serialized(answer, "packet") for answer in answers), is_last)

    # The control connection, on which the client calls.

    def build(self) -> None:
        rng = self.rng
        options = {"context": "http://buildkit-session/archive"} if self.uploads else {}
        options |= {"filename": "Dockerfile", "build-arg:A": "b", "label:a": "b"}
        export = {"name": f"fuzz:built{rng.randrange(3)}"}
        for _ in range(rng.randint(1, 2) if self.fault == "options" else 0):
            holder, key = (export, "name") if rng.random() < 0.1 else (options, rng.choice(OPTIONS))
            holder[key] = rng.choice(["", "", "nofile=", "a="]) + rng.choice(rng.choice([mutate.TEXTS, mutate.NUMBERS]))
        solve: Message = {1: self.name, 5: self.name, 13: [{1: "moby", 2: pairs(export)}]}
        bridge: list[tuple[str, Message]] = [("Ping", {}), ("Solve", {2: "dockerfile.v0", 3: pairs(options)})]
        calls = [(CONTROL + "ListWorkers", {}), (CONTROL + "Status", {1: self.name}), (CONTROL + "Solve", solve)]
        if self.uses_bridge:
            calls += [(BRIDGE + method, message) for method, message in [*bridge, ("Evaluate", {}), ("Return", {})]]
        else:
            solve |= {6: "dockerfile.v0", 7: pairs(options)}
        calls += [(CONTROL + "DiskUsage", {}), (CONTROL + "Prune", {1: [""], 3: 10**12, 4: 1 << 30, 5: 0, 6: 0})]
        for path, message in self.disordered(calls) if self.fault == "calls" else calls:
            if self.control not in self.links.values():
                return
            stream = self.control.call(path, {"buildkit-controlapi-buildid": self.name})
            self.calls[stream] = path
            self.control.send(stream, self.serialized(message, "call"), is_last=True)
            if path.startswith(BRIDGE):
                self.wait([stream])
        self.wait(list(self.calls))

    def wait(self, streams: list[int]) -> None:
        """Serves both connections until the calls have ended."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        while self.control in self.links.values() and not all(self.status(stream) for stream in streams):
            for peer in filter(None, [self.session, self.control]):
                if peer in self.links.values() or self.is_nested and peer is self.session:
                    peer.flush()
            has_lost_session = self.fault == "close" and self.asked and self.control in self.links.values()
            is_owed = self.fault in ANSWERED or has_lost_session
            seconds = max(0, deadline - time.monotonic()) if is_owed else QUIET_SECONDS
            if not (ready := select.select(list(self.links), [], [], seconds)[0]):
                if is_owed:
                    raise TimeoutError(f"no answer to {[self.calls[s] for s in streams if not self.status(s)]}")
                return
            for link in ready:
                self.read(link)

    def read(self, link: socket.socket) -> None:
        peer, data = self.links[link], b""
        with contextlib.suppress(ConnectionError):
            data = link.recv(1 << 16)
        if not data:
            del self.links[link]
            return link.close()
        pieces = [data]
        if peer is self.control:
            pieces = [chunk.get(1, b"") for stream, chunk in peer.receive(data) if chunk and stream == self.tunnel]
        if session := self.session:
            for stream, request in (each for piece in pieces for each in session.receive(piece)):
                with contextlib.suppress(exceptions.StreamClosedError, exceptions.StreamIDTooLowError):
                    self.serve(session, stream, request)

    def status(self, stream: int) -> str:
        return self.control.headers[stream].get("grpc-status", "")

    def outcome(self) -> str:
        """The first failure among the calls, with that of the build first."""
        for stream in sorted(self.calls, key=lambda stream: self.calls[stream] != CONTROL + "Solve"):
            if self.status(stream) != "0":
                message = self.control.headers[stream].get("grpc-message", self.status(stream) or "unanswered")
                return urllib.parse.unquote(message)
        return "built"

    def leave(self) -> None:
        """Once nothing more can come, the daemon must let go of each connection."""
        for link in self.rng.sample(list(self.links), len(self.links)):
            with link, contextlib.suppress(ConnectionError):
                if self.rng.random() < 0.5:
                    link.shutdown(socket.SHUT_WR)
                    deadline = time.monotonic() + PATIENCE_SECONDS
                    while link.recv(1 << 16):
                        if time.monotonic() > deadline:
                            raise TimeoutError("the daemon keeps sending")
