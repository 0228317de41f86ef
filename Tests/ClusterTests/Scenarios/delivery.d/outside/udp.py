"""`udp.py serve ADDRESS PORT` echoes, and leaves its source address to the kernel. `call` accepts only the callee's."""

import socket
import sys

own, address = socket.socket(type=socket.SOCK_DGRAM), (sys.argv[2], int(sys.argv[3]))
if sys.argv[1] == "serve":
    own.bind(address)
    while True:
        own.sendto(*own.recvfrom(9000))
own.settimeout(2)
own.connect(address)
own.send(b"hello")
assert own.recv(9000) == b"hello"
