"""A database's client, which knows every row that was acknowledged.

rows.py write ENGINE HOST FILE   inserts rows until SIGTERM, and appends the number of each acknowledged one to FILE,
                                 and the time of the answer to FILE.times
rows.py check ENGINE HOST FILE   prints the numbers in FILE that the database lacks. Fails if there are any, or if the
                                 table and its index disagree.
rows.py idle ENGINE HOST FILE    creates FILE, and holds a connection as a pool does, with a check every second

ENGINE is `postgres`, on port 5432, or `sqlite`: its shell, on port 5433. `write` takes several hosts, joined by
commas, and tries them in turn. If PostgreSQL asks for a password, it is the task's secret `postgres_password`.
"""

import base64
import contextlib
import hashlib
import hmac
import itertools
import os
import pathlib
import socket
import struct
import sys
import time

MAXIMUM_SECONDS: int = 3600
PAUSE_SECONDS: float = float(os.environ.get("ROW_PAUSE_SECONDS", 0.01))
RETRY_SECONDS: float = 0.05
SASL_BEGIN: int = 10
SASL_CONTINUE: int = 11


class Postgres:
    PORT: int = 5432
    # The first line reads the table, and the second its index.
    READ: tuple[str, str] = (
        "set enable_indexscan = off; set enable_bitmapscan = off; select n from written order by n",
        "reset all; set enable_seqscan = off; select n from written order by n",
    )

    def __init__(self, host: str, timeout: float) -> None:
        self.socket = socket.create_connection((host, self.PORT), 0.5)
        self.socket.settimeout(timeout)
        self.input = self.socket.makefile("rb")
        self.begin()

    def begin(self) -> None:
        self.send(b"", struct.pack("!I", 3 << 16) + b"user\0postgres\0\0")

    def query(self, text: str) -> list[str]:
        """The first column. Any failure is an OSError, after which the statement may or may not have been done."""
        return self.send(b"Q", text.encode() + b"\0")

    def send(self, kind: bytes, body: bytes) -> list[str]:
        self.socket.sendall(kind + struct.pack("!I", len(body) + 4) + body)
        rows: list[str] = []
        while len(head := self.input.read(5)) == 5:
            body = self.input.read(int.from_bytes(head[1:], "big") - 4)
            if head[:1] == b"E":
                raise OSError(body.replace(b"\0", b" ").decode(errors="replace"))
            if head[:1] == b"Z":
                return rows
            if head[:1] == b"R" and (answer := self.authenticate(int.from_bytes(body[:4], "big"), body[4:])):
                return self.send(b"p", answer)
            if head[:1] == b"D":
                rows.append(body[6:].decode())
        raise OSError("the connection has ended")

    def authenticate(self, step: int, challenge: bytes) -> bytes:
        """The next message of SCRAM-SHA-256, if any. The nonce is fixed, and the server's proof is not checked."""
        first = b"n=,r=rows"
        if step == SASL_BEGIN:
            return b"SCRAM-SHA-256\0" + struct.pack("!I", len(first) + 3) + b"n,," + first
        if step != SASL_CONTINUE:
            return b""
        nonce, salt, rounds = (field[2:] for field in challenge.split(b","))
        password = pathlib.Path("/run/secrets/postgres_password").read_bytes().strip()
        salted = hashlib.pbkdf2_hmac("sha256", password, base64.b64decode(salt), int(rounds))
        key, last = hmac.digest(salted, b"Client Key", "sha256"), b"c=biws,r=" + nonce
        signature = hmac.digest(hashlib.sha256(key).digest(), b",".join([first, challenge, last]), "sha256")
        return last + b",p=" + base64.b64encode(bytes(a ^ b for a, b in zip(key, signature, strict=True)))

    def close(self) -> None:
        self.input.close()
        self.socket.close()


class SQLite(Postgres):
    """The shell must run with -bail, so that it ends at the first error."""

    PORT = 5433
    READ = ("select n from written not indexed order by n", "select n from written indexed by numbers order by n")

    def begin(self) -> None:
        self.query("pragma busy_timeout = 5000; pragma journal_mode = wal")

    def query(self, text: str) -> list[str]:
        self.socket.sendall(f"{text}; select 'done';\n".encode())
        rows: list[str] = []
        for line in self.input:
            if line == b"done\n":
                return rows
            rows.append(line.decode().strip())
        raise OSError("the connection has ended")


def write(engine: type[Postgres], host: str, path: str) -> None:
    deadline = time.monotonic() + MAXIMUM_SECONDS
    record, times = (os.open(name, os.O_WRONLY | os.O_CREAT | os.O_APPEND) for name in (path, f"{path}.times"))
    hosts = itertools.cycle(host.split(","))
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError), contextlib.closing(engine(next(hosts), 3)) as database:
            # A task that starts on an empty volume takes rows too, so that `check` finds the earlier ones missing.
            database.query("create table if not exists written (n bigint, filler text)")
            database.query("create index if not exists numbers on written (n)")
            while time.monotonic() < deadline:
                # Microseconds, so that no number is used twice and each tells when its row was written.
                number = time.monotonic_ns() // 1000
                database.query(f"insert into written values ({number}, '{os.urandom(200).hex()}')")
                os.write(record, b"%d\n" % number)
                os.write(times, b"%f\n" % time.monotonic())
                time.sleep(PAUSE_SECONDS)
        time.sleep(RETRY_SECONDS)


def check(engine: type[Postgres], host: str, path: str) -> None:
    acknowledged = pathlib.Path(path).read_text().split()
    database = engine(host, 30)
    # A row that is written between the two reads is in the second only.
    table, index = (database.query(text) for text in engine.READ)
    missing = sorted(set(acknowledged) - set(table))
    if missing or not acknowledged:
        sys.exit(f"{len(missing)} of {len(acknowledged)} acknowledged rows are missing: {' '.join(missing[:5])}")
    if index[: len(table)] != table:
        sys.exit(f"the table has {len(table)} rows, and its index {len(index)} others")
    print(f"all {len(acknowledged)} acknowledged rows are there")


def idle(engine: type[Postgres], host: str, path: str) -> None:
    for _ in range(MAXIMUM_SECONDS):
        with contextlib.suppress(OSError), contextlib.closing(engine(host, 3)) as database:
            pathlib.Path(path).touch()
            for _ in range(MAXIMUM_SECONDS):
                database.query("select 1")
                time.sleep(1)
        time.sleep(1)


if __name__ == "__main__":
    verb = {"write": write, "check": check, "idle": idle}[sys.argv[1]]
    verb({"postgres": Postgres, "sqlite": SQLite}[sys.argv[2]], *sys.argv[3:])
