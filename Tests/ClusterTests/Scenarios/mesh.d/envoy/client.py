"""Long calls through the task's proxy, until the file STOP exists: `client.py STOP`.

It holds a WebSocket open, requests http://api/name on one connection, and prints each status with its body.
"""

import os
import sys
import time
from http.client import HTTPConnection

tunnel = HTTPConnection("127.0.0.1", 15001, timeout=30)
tunnel.set_tunnel("my-echo", 80)
tunnel.request("GET", "/", headers={"Connection": "Upgrade", "Upgrade": "websocket"})
assert tunnel.getresponse().status == 101

proxy = HTTPConnection("127.0.0.1", 15001, timeout=30)
while not os.path.exists(sys.argv[1]):
    proxy.request("GET", "http://api/name")
    response = proxy.getresponse()
    print(response.status, response.read().decode().strip(), flush=True)
    time.sleep(0.02)

tunnel.sock.sendall(b"still open\n")
assert tunnel.sock.makefile("rb").readline() == b"still open\n"
