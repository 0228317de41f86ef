"""Runs before Patroni: checks patroni.yml, and passes what has changed in it and in the secrets to the other members.

Patroni shares its settings through etcd. Their key `deployed` records what the last member started with.
"""

# mypy: ignore-errors
import base64
import copy
import hashlib
import hmac
import json
import os
import pathlib
import stringprep
import subprocess
import sys
import time
import unicodedata

import yaml
from patroni.config import Config
from patroni.dcs import get_dcs
from patroni.exceptions import DCSError
from patroni.postgresql.config import ConfigHandler
from patroni.utils import parse_bool, parse_int

FILE = "/etc/patroni.yml"
CACHE = pathlib.Path("/data/postgres/patroni.dynamic.json")
SECRETS = {"postgres": "postgres_password", "replicator": "replication_password"}
# Patroni ignores these parameters in a member's own file.
SHARED_PARAMETERS = ConfigHandler.CMDLINE_OPTIONS
# The keys of `dcs`. Each number has its minimum.
NUMBERS = {
    "ttl": 20, "loop_wait": 1, "retry_timeout": 3, "maximum_lag_on_failover": 0, "maximum_lag_on_syncnode": -1,
    "max_timelines_history": 0, "primary_start_timeout": 0, "primary_stop_timeout": 0, "synchronous_node_count": 1,
    "member_slots_ttl": 0,
}
SWITCHES = {"failsafe_mode", "check_timeline", "synchronous_mode", "synchronous_mode_strict"}
KEYS = {*NUMBERS, *SWITCHES, "postgresql", "slots", "ignore_slots", "standby_cluster"}


def mistakes(file):
    """What Patroni would drop or adjust, and start nevertheless."""
    dcs, own = file["bootstrap"]["dcs"], file["postgresql"]
    shared = dcs["postgresql"]
    for key in KEYS & {*file, *file["bootstrap"]} - {"postgresql"} | {"use_slots"} & {*own}:
        yield f"{key} works only below bootstrap.dcs"
    for key in {*own} & {*shared} - {"parameters"} | {*own["parameters"]} & {*shared["parameters"]}:
        yield f"{key} is set twice"
    for key, value in dcs.items():
        number = parse_int(value, "s" if key == "member_slots_ttl" else None)
        if key not in KEYS:
            yield f"bootstrap.dcs has no setting {key}"
        elif key in NUMBERS and (number is None or number < NUMBERS[key]):
            yield f"{key} must be a number from {NUMBERS[key]}"
        elif key in SWITCHES and parse_bool(value) is None and (key, value) != ("synchronous_mode", "quorum"):
            yield f"{key} cannot be {value}"
    ttl, wait, retry = (
        parse_int(dcs.get(key)) or Config.get_default_config()[key] for key in ("ttl", "loop_wait", "retry_timeout"))
    if wait + 2 * retry > ttl:
        yield "ttl must cover loop_wait and twice retry_timeout"

    parameters = own["parameters"] | shared["parameters"]
    for name, value in parameters.items():
        if name in SHARED_PARAMETERS and not SHARED_PARAMETERS[name][1](value):
            yield f"Patroni does not allow {name} to be {value}"
    options = [f"--{name}={value}" for name, value in parameters.items()]
    trial = subprocess.run(
        ["postgres", "-C", "port", "-D", "/tmp", "--config-file=/dev/null", *options], capture_output=True, text=True)
    if trial.returncode != 0:
        yield f"PostgreSQL says {trial.stderr.strip()}"


def verifier(role, former):
    """The role's secret as PostgreSQL stores it (RFC 5803). It equals `former` unless the secret has changed."""
    text = pathlib.Path("/run/secrets", SECRETS[role]).read_bytes().rstrip(b"\n").decode()
    text = "".join(" " if stringprep.in_table_c12(c) else "" if stringprep.in_table_b1(c) else c for c in text)
    salt = base64.b64decode(former.split("$")[1].split(":")[1]) if former else os.urandom(16)
    key = hashlib.pbkdf2_hmac("sha256", unicodedata.normalize("NFKC", text).encode(), salt, 4096)
    stored = hashlib.sha256(hmac.digest(key, b"Client Key", "sha256")).digest()
    parts = salt, stored, hmac.digest(key, b"Server Key", "sha256")
    return "SCRAM-SHA-256$4096:{}${}:{}".format(*(base64.b64encode(part).decode() for part in parts))


def merge(store, old, new):
    """Applies only the file's changes, so that those of `patronictl edit-config` stay."""
    for key in {*old, *new}:
        before, after = old.get(key), new.get(key)
        if before == after:
            continue
        if isinstance(after, dict) and isinstance(store.setdefault(key, {}), dict):
            merge(store[key], before if isinstance(before, dict) else {}, after)
        elif store.get(key) != after:
            print(f"patroni.yml changes {key} from {store.get(key, 'its default')} to {new.get(key, 'its default')}")
            store[key] = after
            if after is None:
                del store[key]


def publish(dcs, settings):
    """Returns the shared settings, or None if another member has changed them meanwhile."""
    config = dcs.get_cluster().config
    # A new etcd gets the settings that this member has last seen. A new database gets them from its first member.
    known = config.data if config else json.loads(CACHE.read_text()) if CACHE.exists() else {}
    store = copy.deepcopy(known)
    last = store.get("deployed", {})
    if known:
        merge(store, last.get("settings", {}), settings)
    else:
        store = copy.deepcopy(settings)
    passwords = {role: verifier(role, last.get("passwords", {}).get(role)) for role in SECRETS}
    store["deployed"] = {"settings": settings, "passwords": passwords}
    if not known or config and store == known:
        return store
    return store if dcs.set_config_value(json.dumps(store), config and config.version) else None


def main():
    file = yaml.safe_load(pathlib.Path(FILE).read_text())
    own = file["postgresql"].setdefault("parameters", {})
    settings = file["bootstrap"]["dcs"]
    shared = settings.setdefault("postgresql", {}).setdefault("parameters", {})
    if found := list(mistakes(file)):
        sys.exit(f"patroni.yml is not valid: {'; '.join(found)}. Correct it, and deploy again.")
    shared |= {name: own.pop(name) for name in list(own) if name in SHARED_PARAMETERS}

    dcs = get_dcs(Config(FILE, validator=None).copy() | {"name": "", "patronictl": True})
    while True:
        try:
            if store := publish(dcs, settings):
                break
        except DCSError as error:
            print(f"waiting for etcd: {error}", flush=True)
        time.sleep(1)

    file["bootstrap"]["dcs"] = store
    # Only the first member of a new stack may create a database, even if etcd knows of none.
    # swarmd sets the generation once a volume has been moved, restored or given up.
    if os.environ["HOSTNAME"] != "db-1" or os.environ.get("SWARMD_VOLUME_GENERATION"):
        del file["bootstrap"]
    pathlib.Path("/tmp/patroni.yml").write_text(yaml.safe_dump(file, sort_keys=False))
    pathlib.Path("/tmp/started.json").write_text(json.dumps(store))


main()
