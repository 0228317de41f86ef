"""approve_sign_in.py DIRECTORY: runs an identity provider until SIGTERM, and approves the link in DIRECTORY/login."""

import re
import signal
import sys
import time
from pathlib import Path

import provider

directory = Path(sys.argv[1])
login = directory / "login"
login.touch()
signal.signal(signal.SIGTERM, lambda *_: sys.exit())
provider.GROUPS = {"me": ["shop"]}
server = provider.start(directory)
try:
    provider.configure(directory, "https://198.18.0.11:9000/")
    (directory / "secret").write_text(provider.SECRET)
    while not (link := re.search(r"(https://\S+)\n", login.read_text())):
        time.sleep(0.2)
    provider.Account(directory, "me").approve(link[1])
    signal.pause()
finally:
    server.kill()
