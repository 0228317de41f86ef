"""Runs beside Patroni, and does what that leaves to an operator. It also answers swarmd's probe for the primary."""

# mypy: ignore-errors
import contextlib
import hashlib
import http.client
import http.server
import json
import os
import pathlib
import re
import socket
import socketserver
import subprocess
import threading
import time

import psycopg2

NAME = socket.gethostname()
PATRONI_PORT = 8008
PORT = 8009
# Seconds for which a fault must last before it counts.
PATIENCE = 10
SEGMENT_BYTES = 16 << 20
# A replica needs at least the primary's value of these. Each has its default, and its column in pg_controldata.
LIMITS = {
    "max_connections": (100, "max_connections"),
    "max_wal_senders": (10, "max_wal_senders"),
    "max_worker_processes": (8, "max_worker_processes"),
    "max_prepared_transactions": (0, "max_prepared_xacts"),
    "max_locks_per_transaction": (64, "max_locks_per_xact"),
}


def log(text):
    print(f"watch: {text}", flush=True)


def request(path, body=None, host="127.0.0.1", port=PATRONI_PORT, timeout=PATIENCE):
    with contextlib.closing(http.client.HTTPConnection(host, port, timeout=timeout)) as connection:
        connection.request("GET" if body is None else "POST", path, None if body is None else json.dumps(body))
        response = connection.getresponse()
        return response.status, response.read().decode()


def get(path, **where):
    return json.loads(request(path, **where)[1])


def is_disk_full():
    disk = os.statvfs("/data")
    return disk.f_bavail * disk.f_frsize < 2 * SEGMENT_BYTES or disk.f_files > 0 and disk.f_favail == 0


def limit(settings, name):
    return int(settings.get("postgresql", {}).get("parameters", {}).get(name, LIMITS[name][0]))


class Member:
    def __init__(self):
        self.started = json.loads(pathlib.Path("/tmp/started.json").read_text())
        self.connection = None
        self.problem = "PostgreSQL does not answer"
        self.fine_at = time.monotonic()
        # The position in the log that the replicas are to confirm next.
        self.awaited = "0/0"
        self.position, self.moved_at = None, time.monotonic()
        self.restarts = set()

    def sql(self, query, *values):
        if not self.connection or self.connection.closed:
            # A replica may need a change of password before it can confirm one.
            self.connection = psycopg2.connect(
                host="/run/postgresql", application_name="watch", connect_timeout=PATIENCE,
                options=f"-c synchronous_commit=local -c statement_timeout={PATIENCE}s")
            self.connection.autocommit = True
        with self.connection.cursor() as cursor:
            cursor.execute(query, values or None)
            return cursor.fetchall() if cursor.description else []

    def value(self, query, *values):
        return self.sql(query, *values)[0][0]

    def is_primary(self):
        return not self.value("select pg_is_in_recovery()")

    def warning(self):
        return self.problem if time.monotonic() - self.fine_at > PATIENCE else None

    def check_commits(self):
        standbys = self.value("show synchronous_standby_names")
        count = re.match(r"(?:ANY |FIRST )?(\d+) *\(", standbys)
        confirmed = self.value(
            "select count(*) from pg_stat_replication where sync_state in ('sync', 'quorum') and flush_lsn >= %s",
            self.awaited)
        if is_disk_full():
            self.problem = "its disk is full"
        elif confirmed < (int(count[1]) if count else 1 if standbys else 0):
            self.problem = "commits wait, because no replica confirms them"
        elif self.value("show default_transaction_read_only") == "on":
            self.problem = "default_transaction_read_only is on"
        else:
            self.awaited = self.value("select pg_current_wal_flush_lsn()")
            self.problem, self.fine_at = "PostgreSQL does not answer", time.monotonic()

    def apply_passwords(self):
        """The member that started last has the newest secrets, and cannot log in before they apply."""
        wanted = get("/config").get("deployed", {}).get("passwords")
        if not wanted:
            return
        if self.value("select rolpassword from pg_authid where rolname = 'replicator'") != wanted["replicator"]:
            self.sql("alter role replicator password %s", wanted["replicator"])
            log("replicator has the password of its secret")
        # Applications may rely on a password from ALTER ROLE, so only a change of the secret replaces it.
        mark = "secret " + hashlib.sha256(wanted["postgres"].encode()).hexdigest()
        last = self.value("select shobj_description('postgres'::regrole, 'pg_authid')") or ""
        if not last.startswith("secret "):
            self.sql("comment on role postgres is %s", mark)
        elif last != mark:
            self.sql("alter role postgres password %s; comment on role postgres is %s", wanted["postgres"], mark)
            log("postgres has the password of its secret")

    def renew_slots(self):
        """A slot that has passed max_slot_wal_keep_size never keeps any log again, and Patroni leaves it so."""
        # Checkpoints wait for the sender of such a slot to end, whose last message a frozen replica never takes.
        self.sql(
            "select pg_terminate_backend(pid) from pg_replication_slots join pg_stat_activity on pid = active_pid"
            " where wal_status = 'unreserved' and wait_event = 'ClientWrite'")
        lost = "from pg_replication_slots where slot_name ~ '^db_[0-9]+$' and wal_status = 'lost'"
        for name, sender in self.sql(f"select slot_name, active_pid {lost}"):
            self.sql(
                "select pg_terminate_backend(%s, 1000), pg_drop_replication_slot(%s),"
                " pg_create_physical_replication_slot(%s, true)", sender, name, name)
            log(f"renewed the slot {name}, whose replica had fallen too far behind")

    def catch_up(self):
        """Copies the primary again if that has dropped the log that this replica needs next."""
        position = self.value("select greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - '0/0'")
        if position != self.position:
            self.position, self.moved_at = position, time.monotonic()
        if time.monotonic() - self.moved_at < PATIENCE or is_disk_full():
            return
        self.moved_at = time.monotonic()
        for member in get("/cluster")["members"]:
            if member["role"] == "leader" and member["name"] != NAME:
                with contextlib.suppress(ConnectionRefusedError):
                    if position < get("/oldest-log", host=member["host"], port=PORT):
                        log(f"{member['name']} has dropped the log that is due: {request('/reinitialize', {})[1]}")

    def apply_limits(self):
        """Only a restart of the running primary can lower a limit. The replicas follow, one at a time."""
        settings = get("/config")
        is_primary = self.is_primary()
        for name, (_, column) in LIMITS.items():
            running, wanted = int(self.value(f"show {name}")), limit(settings, name)
            if running == wanted:
                continue
            floor = 0 if is_primary else primary_limit(column)
            # A member of an earlier deployment is about to be replaced.
            is_due = floor <= wanted < running and wanted == limit(self.started, name)
            attempt = (name, wanted, floor)
            # PostgreSQL pauses a replica whose limit is below the primary's.
            if attempt not in self.restarts and (running < floor or is_due and (is_primary or has_turn(name))):
                log(f"restarting PostgreSQL, whose {name} is still {running}")
                if request("/restart", {"role": "primary" if is_primary else "replica"}, timeout=300)[0] == 200:
                    self.restarts.add(attempt)
                return

    def run(self):
        errors = {}
        while True:
            time.sleep(1)
            try:
                is_primary = self.is_primary()
            except psycopg2.Error:
                self.problem = "its disk is full" if is_disk_full() else "PostgreSQL does not answer"
                self.position = None
                continue
            if not is_primary:
                self.awaited, self.fine_at = "0/0", time.monotonic()
            steps = [self.check_commits, self.apply_passwords, self.renew_slots] if is_primary else [self.catch_up]
            for step in *steps, self.apply_limits:
                try:
                    step()
                except (ConnectionError, psycopg2.OperationalError):
                    pass  # Patroni or PostgreSQL is stopping.
                except (OSError, ValueError, LookupError, http.client.HTTPException, psycopg2.Error) as error:
                    if errors.get(step) != repr(error):
                        log(f"trying again after {error!r}")
                    errors[step] = repr(error)


def primary_limit(column):
    """As far as this replica has replayed the log."""
    output = subprocess.run(["pg_controldata", "/data/postgres"], capture_output=True, text=True).stdout
    return int(output.partition(f"{column} setting:")[2].split()[0])


def has_turn(name):
    """Another replica confirms the commits meanwhile, and is not about to restart itself."""
    others = [member for member in get("/cluster")["members"] if member["role"] != "leader" and member["name"] != NAME]
    return any(other["state"] == "streaming" for other in others) and not any(
        other["name"] < NAME and name in other.get("pending_restart_reason", {}) for other in others)


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        status, body = 503, ""
        with contextlib.suppress(OSError, ValueError, http.client.HTTPException):
            if self.path == "/primary":
                status = request("/primary")[0]
            elif self.path == "/oldest-log":
                names = [name for name in os.listdir("/data/postgres/pg_wal") if re.fullmatch("[0-9A-F]{24}", name)]
                body = str(min((int(name[8:16], 16) << 32) + int(name[16:], 16) * SEGMENT_BYTES for name in names))
                status = 200
        with contextlib.suppress(ConnectionError):
            self.send_response_only(status)
            # Failing the probe instead would also end reads and backups, and the rebuilding of replicas.
            if warning := this.warning():
                self.send_header("Swarmd-Warning", warning)
            self.end_headers()
            self.wfile.write(body.encode())


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True


this = Member()
threading.Thread(target=Server(("", PORT), Handler).serve_forever, daemon=True).start()
this.run()
