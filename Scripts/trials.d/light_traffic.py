"""Ten requests a second from the outside client, each on a new connection to the next node, and none retried.

The pace does not depend on the answers, so a request that hangs hides no later failure.
"""

import contextlib
import itertools
import json
import select
import socket
import subprocess
import sys
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import NamedTuple

from ground import Ground, Late, now, wait_for
from traffic import Traffic

PAUSE_SECONDS = 0.1
TIMEOUT_SECONDS = 10


class Request(NamedTuple):
    began: float
    seconds: float
    error: str


@contextlib.contextmanager
def requests_to(ground: Ground, nodes: list[int], port: int) -> Iterator[list[Request]]:
    """Begins once every node has answered. The list grows meanwhile, and is complete after the block."""
    command = [ground.script, "client", sys.executable, __file__, str(port), *(ground.addresses[n] for n in nodes)]
    requests: list[Request] = []
    with subprocess.Popen(command, env=ground.environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as client:
        assert client.stdin and client.stdout
        lines = client.stdout
        if not lines.readline():
            raise Late(f"not every node answers on port {port}")

        def read() -> None:
            for line in lines:
                requests.append(Request(*json.loads(line)))

        reader = threading.Thread(target=read)
        reader.start()
        try:
            yield requests
        finally:
            client.stdin.close()
            reader.join()


def send(host: str, port: int) -> Request:
    began, error = now(), ""
    try:
        with socket.create_connection((host, port), TIMEOUT_SECONDS) as connection:
            Traffic.get(connection, "/", closes=True)
    except (OSError, EOFError, ValueError) as failure:
        error = f"{host}: {failure!r}"
    return Request(began, now() - began, error)


def main(port: int, hosts: list[str]) -> None:
    lock = threading.Lock()

    def answers(host: str) -> bool:
        return not send(host, port).error

    def record(host: str) -> None:
        request = send(host, port)
        with lock:
            print(json.dumps(request), flush=True)

    for host in hosts:
        wait_for(60, f"an answer from {host}", partial(answers, host), 0.5)
    print("ready", flush=True)
    with ThreadPoolExecutor(int(TIMEOUT_SECONDS / PAUSE_SECONDS)) as pool:
        for host in itertools.cycle(hosts):
            pool.submit(record, host)
            if select.select([sys.stdin], [], [], PAUSE_SECONDS)[0]:
                return


if __name__ == "__main__":
    main(int(sys.argv[1]), sys.argv[2:])
