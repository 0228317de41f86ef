"""Sockets inside the network namespaces of a test cluster."""

import ctypes
import json
import os
import socket
import struct
import subprocess
import sys
import time

CLONE_NEWNET = 0x40000000
LIBC = ctypes.CDLL(None, use_errno=True)
HOME = os.open("/proc/self/ns/net", os.O_RDONLY)
PATIENCE = 30


def cluster(*arguments, check=True):
    command = [sys.argv[1], *map(str, arguments)]
    result = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120, check=False)
    assert not check or result.returncode == 0, f"{command[1:]}: {result.stdout}{result.stderr}"
    return result


def ctl(*arguments):
    return cluster("ctl", 1, *arguments).stdout


def eventually(what, condition):
    """Returns the condition's first true value."""
    deadline = time.monotonic() + PATIENCE
    while not (value := condition()):
        assert time.monotonic() < deadline, f"{what}: not within {PATIENCE} s"
        time.sleep(0.05)
    return value


def enter(descriptor):
    if LIBC.setns(descriptor, CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "setns")


class Place:
    """One network namespace of the cluster."""

    def __init__(self, name, path):
        self.name, self.path = name, path

    def within(self, action):
        descriptor = os.open(self.path, os.O_RDONLY)
        enter(descriptor)
        try:
            return action()
        finally:
            enter(HOME)
            os.close(descriptor)

    def run(self, *command):
        return subprocess.check_output(["nsenter", f"--net={self.path}", *command], text=True, timeout=60)

    def open(self, *kind):
        result = self.within(lambda: socket.socket(*kind))
        result.settimeout(PATIENCE)
        return result

    def listen(self, port, kind=socket.SOCK_STREAM):
        server = self.open(socket.AF_INET6, kind)
        server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        server.bind(("::", port))
        if kind == socket.SOCK_STREAM:
            server.listen(1000)
        return server

    def dial(self, address, port):
        """Starts a connection, and does not wait for it."""
        client = self.open(socket.AF_INET6 if ":" in address else socket.AF_INET)
        client.setblocking(False)
        client.connect_ex((address, port))
        return client

    def resolve(self, name):
        return self.run("dig", "+short", "+time=5", "+tries=1", "@127.0.0.11", name).split()


class Task(Place):
    """A container, with its interface and addresses on one subnet."""

    def __init__(self, node, name, prefix="10.77.0."):
        listing = ("ctl", node, "ps", "-q", "--filter", f"name={name}")
        (container,) = eventually(f"{name} runs on node {node}", lambda: cluster(*listing).stdout.split())
        self.pid = cluster("ctl", node, "container", "inspect", "-f", "{{.State.Pid}}", container).stdout.strip()
        super().__init__(f"{name} on node {node}", f"/proc/{self.pid}/ns/net")
        self.others = []
        for link in json.loads(self.run("ip", "-j", "address")):
            for address in (entry["local"] for entry in link["addr_info"] if entry["family"] == "inet"):
                if link["ifname"] != "lo" and address.startswith(prefix):
                    self.link, self.ip = link["ifname"], address
                    self.mac = bytes.fromhex(link["address"].replace(":", ""))
                elif link["ifname"] != "lo":
                    self.others.append(address)

    def frames(self):
        """A packet socket on the interface, for all protocols."""
        raw = self.open(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
        raw.bind((self.link, 3))
        return raw


def ipv6(address):
    """The IPv6 address that goes with an address of network `back`."""
    return f"fd00:77::{int(address.split('.')[3]):x}"


def is_connected(client):
    try:
        return bool(client.getpeername())
    except OSError:
        return False


def connected(paths, seconds):
    """Tries (place, address, port) paths side by side, and names those that connect in time."""
    clients = {f"{place.name} to {address} port {port}": place.dial(address, port) for place, address, port in paths}
    deadline = time.monotonic() + seconds
    while not all(map(is_connected, clients.values())) and time.monotonic() < deadline:
        time.sleep(0.01)
    results = {name: is_connected(client) for name, client in clients.items()}
    for client in clients.values():
        client.close()
    return results


def expect(allowed=(), refused=()):
    """Waits until exactly the allowed paths connect."""
    deadline = time.monotonic() + PATIENCE
    while True:
        wrong = [f"refused: {name}" for name, result in connected(allowed, 3).items() if not result]
        wrong += [f"allowed: {name}" for name, result in connected(refused, 0.3).items() if result]
        if not wrong:
            return
        assert time.monotonic() < deadline, "\n".join(wrong)
        time.sleep(0.2)


def received(receiver):
    """Everything that has arrived at a datagram or packet socket, until it is silent for a moment."""
    receiver.settimeout(0.3)
    data, deadline = b"", time.monotonic() + 2
    try:
        while time.monotonic() < deadline:
            data += receiver.recv(65536)
    except TimeoutError:
        pass
    return data


def udp_packet(source, destination, port, payload):
    """An EtherType and an IP packet of either family."""
    datagram = struct.pack("!HHHH", 4000, port, 8 + len(payload), 0) + payload
    if ":" in source:
        return ipv6_packet(source, destination, 17, datagram)
    header = struct.pack("!BBHHHBBH", 0x45, 0, 20 + len(datagram), 0, 0, 64, 17, 0)
    header += socket.inet_aton(source) + socket.inet_aton(destination)
    total = sum(struct.unpack("!10H", header)) % 0xFFFF
    return b"\x08\x00" + header[:10] + struct.pack("!H", 0xFFFF - total) + header[12:] + datagram


def ipv6_packet(source, destination, protocol, payload):
    addresses = socket.inet_pton(socket.AF_INET6, source) + socket.inet_pton(socket.AF_INET6, destination)
    return b"\x86\xdd" + struct.pack("!IHBB", 6 << 28, len(payload), protocol, 255) + addresses + payload


def is_reset(end):
    try:
        end.send(b"x")
        end.recv(1)
    except ConnectionError:
        return True
    return False


def refusals():
    """The rows by source and destination, or nothing if a node did not respond."""
    result = cluster("ctl", 1, "network", "refusals", "--format", "json")
    lines = [] if result.stderr else result.stdout.splitlines()
    return {(row["Source"], row["Destination"]): row for row in map(json.loads, lines)}


def forwards_dns(task, upstream):
    with task.open(socket.AF_INET, socket.SOCK_DGRAM) as client:
        label = os.urandom(8).hex().encode()
        client.sendto(bytes.fromhex("00010100000100000000000010") + label + b"\x04test\0\0\1\0\1", ("127.0.0.11", 53))
        return label in received(upstream)
