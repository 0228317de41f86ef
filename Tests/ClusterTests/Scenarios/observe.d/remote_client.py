"""The checks of 30-remote.sh that need a terminal or a socket. The task `far.2` runs on another node."""

import fcntl
import hashlib
import http.client
import json
import os
import pty
import signal
import socket
import struct
import subprocess
import sys
import termios
import time
from pathlib import Path

SWARMCTL, SOCKET, CONTAINER, DATA, TOKEN = sys.argv[1:]
CTL = [SWARMCTL, "--host", f"unix://{SOCKET}"]


def run(*arguments):
    return subprocess.run([*CTL, *arguments], check=True, capture_output=True, text=True).stdout


def wait_until(what, condition):
    deadline = time.monotonic() + 30
    while not condition():
        assert time.monotonic() < deadline, what
        time.sleep(0.05)


def connect():
    connection = socket.socket(socket.AF_UNIX)
    connection.connect(SOCKET)
    return connection


def post(path, body):
    connection = http.client.HTTPConnection("engine")
    connection.sock = connect()
    connection.request("POST", path, json.dumps(body), {"Content-Type": "application/json"})
    response = connection.getresponse()
    text = response.read()
    assert response.status < 300, text
    return json.loads(text or "{}")


def await_size(rows, columns):
    """A command that prints "ready", and exits with status 4 when its terminal has that size."""
    return ["sh", "-c", f'echo ready; read x; until [ "$(stty size)" = "{rows} {columns}" ]; do sleep .1; done; exit 4']


def check_terminal():
    main, child = pty.openpty()
    fcntl.ioctl(main, termios.TIOCSWINSZ, struct.pack("4H", 24, 80, 0, 0))
    command = [*CTL, "service", "exec", "-it", "far.2", *await_size(31, 99)]
    process = subprocess.Popen(command, stdin=child, stdout=child)
    try:
        output = b""
        while b"ready" not in output:
            output += os.read(main, 1024)
        fcntl.ioctl(main, termios.TIOCSWINSZ, struct.pack("4H", 31, 99, 0, 0))
        os.write(main, b"\r")
        assert process.wait() == 4
    finally:
        process.kill()


class WebExec:
    """An exec on a WebSocket, as the dashboard runs it."""

    def __init__(self, command):
        streams = {"Tty": True, "AttachStdin": True, "AttachStdout": True, "AttachStderr": True}
        self.id = post(f"/containers/{CONTAINER}/exec", {"Cmd": command, **streams})["Id"]
        self.socket = connect()
        self.socket.sendall(
            f"GET /swarmd/exec/{self.id}/ws HTTP/1.1\r\nHost: engine\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
            "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n".encode()
        )
        self.reader = self.socket.makefile("rb")
        assert b" 101 " in self.reader.readline()
        while self.reader.readline().strip():
            pass
        assert self.receive() == b"\x01"

    def receive(self):
        _, length = self.reader.read(2)
        assert length < 126
        return self.reader.read(length)

    def send(self, data):
        self.socket.sendall(bytes([0x82, 0x80 | len(data), 0, 0, 0, 0]) + data)

    def close(self):
        self.reader.close()
        self.socket.close()


def check_websocket():
    terminal = WebExec(await_size(40, 120))
    post(f"/exec/{terminal.id}/resize?h=40&w=120", {})
    terminal.send(b"\r")
    output = b""
    while (message := terminal.receive())[0] == 1:
        output += message[1:]
    assert b"ready" in output and message == b'\x03{"ExitCode":4}', (output, message)

    abandoned = WebExec(["sleep", "4321"])
    wait_until("the command runs", lambda: "sleep 4321" in run("top", CONTAINER))
    abandoned.close()
    wait_until("closing the WebSocket ends the command", lambda: "sleep 4321" not in run("top", CONTAINER))


def fetch(port):
    connection = http.client.HTTPConnection("127.0.0.1", port)
    connection.request("GET", "/third")
    return connection.getresponse().read()


def check_port_forward():
    data = Path(DATA).read_bytes()
    command = [*CTL, "service", "port-forward", "far.2", ":80", ":9000", ":81"]
    environment = {**os.environ, "SWARMCTL_TOKEN": TOKEN}
    process = subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    try:
        addresses = [process.stdout.readline().split()[1].split(":") for _ in range(3)]
        assert {host for host, _ in addresses} == {"127.0.0.1"}
        web, digest, closed = [("127.0.0.1", int(port)) for _, port in addresses]
        assert fetch(web[1]) == data
        with socket.create_connection(digest) as connection:
            connection.sendall(data)
            connection.shutdown(socket.SHUT_WR)
            assert connection.makefile().read().split()[0] == hashlib.md5(data).hexdigest()
        with socket.create_connection(closed) as connection:
            assert connection.recv(1) == b""
        assert "connection refused" in process.stderr.readline()

        run("quarantine", "far.2")
        assert fetch(web[1]) == data
        assert run("service", "exec", "far.2", "sh", "-c", "echo $SLOT") == "2\n"
        run("quarantine", "--release", "far.2")

        with socket.create_connection(digest) as connection:
            wait_until("the connection reaches the task", lambda: "\nmd5sum" in commands())
            run("token", "rm", "remote-shop")
            assert connection.recv(1) == b""
        wait_until("the revocation closes the task's connection", lambda: "\nmd5sum" not in commands())
        with socket.create_connection(web):
            assert process.wait() == 1
    finally:
        process.kill()


def commands():
    return run("service", "exec", "far.2", "ps", "-o", "args")


def give_up(*_):
    raise TimeoutError("the checks did not end in time")


signal.signal(signal.SIGALRM, give_up)
signal.alarm(180)
check_terminal()
check_websocket()
check_port_forward()
