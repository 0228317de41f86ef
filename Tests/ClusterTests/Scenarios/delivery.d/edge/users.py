"""The provider for Compose/forwardauth: `users.py DIRECTORY serve CALLBACK`, and `users.py DIRECTORY USER URL`."""

import sys
from pathlib import Path

import provider

directory, name, url = Path(sys.argv[1]), sys.argv[2], sys.argv[3]
if name == "serve":
    print(provider.start(directory).pid, flush=True)
    provider.configure(directory, url, email_claim="mandatory")
else:
    print(provider.Account(directory, name).approve(url))
