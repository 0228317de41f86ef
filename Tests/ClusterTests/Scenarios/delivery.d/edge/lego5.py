#!/usr/bin/env python3
"""Takes the flags and files of lego 5, and has the installed lego 4 do the work. LegoTests runs it.

It follows go-acme/lego: cmd/internal/flags/names.go for the flags, cmd/internal/storage/storage_accounts.go for the
files, and setUpLogger in cmd for the log.
"""

import argparse
import json
import os
import subprocess
import sys
from pathlib import Path

parser = argparse.ArgumentParser(allow_abbrev=False)
parser.add_argument("--version", action="version", version="lego version 5.0.0 linux/amd64")
run = parser.add_subparsers(required=True).add_parser("run", allow_abbrev=False)
for name in ("accept-tos", "eab", "http"):
    run.add_argument(f"--{name}", action="store_true")
for name in ("path", "server", "email", "domains", "key-type", "http-timeout", "http.webroot", "cert.name"):
    run.add_argument(f"--{name}")
flags = parser.parse_args()

folder = Path(flags.path, "accounts", flags.server.split("/")[2].replace(":", "_"), flags.email)
registration = json.loads((folder / "account.json").read_text())["registration"]
older = {"email": flags.email, "registration": {"body": registration, "uri": registration["accountURL"]}}
(folder / "account.json").write_text(json.dumps(older))
(folder / "keys").mkdir()
(folder / f"{flags.email}.key").rename(folder / "keys" / f"{flags.email}.key")

words = [word.replace("--cert.name", "--filename") for word in sys.argv[2:]]
result = subprocess.run(["lego", *words, "run"], capture_output=True, text=True, check=False)
assert os.environ["LEGO_LOG_FORMAT"] == "json"
if result.returncode:
    print(json.dumps({"level": "ERROR", "msg": "Error", "error": result.stderr.splitlines()[-1]}))
sys.exit(result.returncode)
