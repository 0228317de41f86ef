"""A client of the echo server on port 7: `client.py echo|hold ADDRESS`."""

import os
import socket
import sys
import threading


def echo(connection):
    """Sends 8 MiB, closes its half, and expects the same bytes and then an orderly end."""
    sent = os.urandom(8 << 20)

    def send():
        connection.sendall(sent)
        connection.shutdown(socket.SHUT_WR)

    threading.Thread(target=send, daemon=True).start()
    received = b"".join(iter(lambda: connection.recv(1 << 16), b""))
    sys.exit(0 if received == sent else f"received {len(received)} bytes that differ")


def hold(connection):
    """Says when the connection works, and how it ends."""
    connection.sendall(b"x")
    assert connection.recv(1) == b"x"
    print("open", flush=True)
    try:
        connection.recv(1)
        print("closed")
    except ConnectionResetError:
        print("reset")


{"echo": echo, "hold": hold}[sys.argv[1]](socket.create_connection((sys.argv[2], 7), timeout=60))
