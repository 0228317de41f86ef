"""The tasks of the trial `ordinary-faults`: outage_task.py client|server. Each reports to /var/log/trial/events."""

import fcntl
import itertools
import os
import socket
import sys
import threading
import time

EVENTS: int = os.open("/var/log/trial/events", os.O_WRONLY | os.O_APPEND | os.O_CREAT)


def record(kind: str, at: float | None = None) -> None:
    os.write(EVENTS, f"{at or time.monotonic()} {os.environ['NODE']} {kind}\n".encode())


def echo(connection: socket.socket) -> None:
    with connection:
        while data := connection.recv(64):
            connection.sendall(data)


def serve() -> None:
    if os.path.isdir("/data") and not os.listdir("/data"):
        record("empty-volume")
        os.mkdir("/data/rows")
    listener = socket.create_server(("", 80))
    while True:
        threading.Thread(target=echo, args=(listener.accept()[0],)).start()


def exchange(connection: socket.socket) -> None:
    connection.sendall(b"?")
    if connection.recv(1) != b"?":
        raise OSError("the server closed the connection")


def call() -> None:
    began = time.monotonic()
    record("request", began)
    try:
        with socket.create_connection((socket.gethostbyname("web"), 80), timeout=2) as connection:
            exchange(connection)
    except OSError as error:
        record("failed-lookup" if isinstance(error, socket.gaierror) else "failed-request", began)


def hold_connection() -> None:
    """Uses one connection for as long as it lasts, as a database's client does."""
    while True:
        try:
            connection = socket.create_connection(("db", 80), timeout=60)
        except OSError:
            time.sleep(0.5)
            continue
        try:
            while True:
                exchange(connection)
                time.sleep(0.1)
        except OSError:
            connection.close()
            record("broken-connection")


def run_client() -> None:
    threading.Thread(target=hold_connection).start()
    for number in itertools.count():
        threading.Thread(target=call).start()
        print(f"line {number}.", flush=True)
        time.sleep(0.1)


if __name__ == "__main__":
    record("start")
    try:
        slot = os.environ["TASK"].rsplit(".", 1)[0]
        fcntl.flock(os.open(f"/var/log/trial/{slot}", os.O_CREAT), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        record("duplicate")
    {"client": run_client, "server": serve}[sys.argv[1]]()
