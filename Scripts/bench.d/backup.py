"""backup.py SOCKET ROUNDS: times backups while one client writes, and prints a line "METRIC VALUE" for each sample."""

import base64
import itertools
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from fill import ask
from unix_http import Connection

WRITE_PAUSE_SECONDS = 0.005
names = (f"backup-bench-{number}" for number in itertools.count())


def back_up(path: str) -> tuple[float, int]:
    """Returns the seconds until the whole file has arrived, and its size."""
    connection = Connection(path)
    start = time.monotonic()
    connection.request("POST", "/swarmd/backup", headers={"X-Swarmd-Passphrase": base64.b64encode(b"bench").decode()})
    response = connection.getresponse()
    body = response.read()
    if response.status != 200:
        raise SystemExit(f"the backup failed: {response.status} {body!r}")
    return time.monotonic() - start, len(body)


def longest_write(connection: Connection, is_over: Callable[[], bool]) -> float:
    """Creates configs one after another, and returns the milliseconds of the slowest."""
    longest = 0.0
    while True:
        start = time.monotonic()
        ask(connection, "POST", "/configs/create", {"Name": next(names), "Data": "eA=="})
        longest = max(longest, time.monotonic() - start)
        if is_over():
            return longest * 1000
        time.sleep(WRITE_PAUSE_SECONDS)


def measure(path: str, connection: Connection) -> None:
    with ThreadPoolExecutor(1) as pool:
        backup = pool.submit(back_up, path)
        print("backup-write-during", longest_write(connection, backup.done))
        seconds, size = backup.result()
    print("backup-seconds", seconds)
    print("backup-size", size / 2**20)
    end = time.monotonic() + seconds
    print("backup-write-without", longest_write(connection, lambda: time.monotonic() >= end))


def main() -> None:
    path, rounds = sys.argv[1], int(sys.argv[2])
    connection = Connection(path)
    for _ in range(rounds):
        measure(path, connection)


if __name__ == "__main__":
    main()
