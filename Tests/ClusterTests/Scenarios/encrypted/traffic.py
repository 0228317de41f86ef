"""UDP traffic for encrypted.sh. Every mode ends by itself within five minutes.

echo LOG                       returns each datagram, and appends its text to LOG
stream ADDRESS MARKER          sends 100 numbered datagrams a second until SIGTERM; prints how many got no answer
send ADDRESS MARKER            sends 20 datagrams and expects nothing
vxlan NODE PORT VNI TASK TEXT  sends a datagram for TASK to a node, in a VXLAN packet without encryption
"""

import select
import signal
import socket
import struct
import sys
import time

PORT = 9000
LIFETIME = 300
sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)


def echo(path):
    signal.alarm(LIFETIME)
    sock.bind(("", PORT))
    with open(path, "ab", buffering=0) as log:
        while True:
            data, source = sock.recvfrom(2000)
            log.write(data + b"\n")
            sock.sendto(data, source)


def stream(address, marker):
    stops = []
    signal.signal(signal.SIGTERM, lambda *_: stops.append(time.monotonic()))
    signal.alarm(LIFETIME)
    unanswered, count = set(), 0
    while not stops or (unanswered and time.monotonic() < stops[0] + 10):
        if not stops:
            count += 1
            data = f"{marker} {count}".encode()
            unanswered.add(data)
            sock.sendto(data, (address, PORT))
        until = time.monotonic() + 0.01
        while select.select([sock], [], [], max(0, until - time.monotonic()))[0]:
            unanswered.discard(sock.recv(2000))
    print(f"{len(unanswered)} lost of {count}", *sorted(data.decode() for data in unanswered)[:5], sep=", ")


def send(address, marker):
    for _ in range(20):
        sock.sendto(marker.encode(), (address, PORT))


def vxlan(node, port, vni, task, text):
    target = socket.inet_aton(task)
    source = target[:3] + b"\xfa"
    udp = struct.pack("!HHHH", PORT + 1, PORT, 8 + len(text), 0) + text.encode()
    header = struct.pack("!BBHIBBH4s4s", 0x45, 0, 20 + len(udp), 0, 64, 17, 0, source, target)
    checksum = -sum(struct.unpack("!10H", header)) % 0xFFFF
    packet = header[:10] + struct.pack("!H", checksum) + header[12:] + udp
    frame = b"\x02\x42" + target + b"\x02\x42" + source + b"\x08\x00" + packet
    sock.sendto(struct.pack("!II", 0x08 << 24, int(vni) << 8) + frame, (node, int(port)))


{"echo": echo, "stream": stream, "send": send, "vxlan": vxlan}[sys.argv[1]](*sys.argv[2:])
