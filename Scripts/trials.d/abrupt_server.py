"""An HTTP server on port argv[1] that exits at once on SIGTERM, as most applications do.

/download/MS sends its body over MS milliseconds, /late/MS responds after MS milliseconds, and other paths at once.
"""

import os
import signal
import socket
import sys
import threading
import time

CHUNK = b"x" * 2000
CHUNKS = 20


def serve(connection: socket.socket) -> None:
    with connection, connection.makefile("rb") as lines:
        while request := lines.readline():
            closes = False
            while (header := lines.readline()).strip():
                closes = closes or b"close" in header
            kind, _, milliseconds = request.split()[1][1:].partition(b"/")
            seconds = int(milliseconds or 0) / 1000
            if kind == b"download":
                connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n" % (len(CHUNK) * CHUNKS))
                for _ in range(CHUNKS):
                    time.sleep(seconds / CHUNKS)
                    connection.sendall(CHUNK)
            else:
                time.sleep(seconds)
                connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nok\n")
            if closes:
                return


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
    listener = socket.create_server(("", int(sys.argv[1])), backlog=511)
    while True:
        threading.Thread(target=serve, args=(listener.accept()[0],), daemon=True).start()
