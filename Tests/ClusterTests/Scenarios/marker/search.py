"""The search of marker.sh. The routes and commands come from the reference pages that the product's tables generate."""

import base64
import http.client
import json
import os
import re
import socket
import ssl
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

SWARMCTL, SOCKET, REFERENCE, PAGES = sys.argv[1:]
NODE = "198.18.0.11"
PASSWORD, LABEL = "plum-tart", "fig-jam"
ROLES = ["viewer", "alerter", "deployer", "operator", "admin"]
READERS = ROLES[2:]

# These return an object itself, with its labels. Those who may update it also get its values.
OBJECTS = """
/configs /configs/{id} /containers/json /containers/{id}/json /events /images/{name...}/json /networks /networks/{id}
/secrets /secrets/{id} /services /services/{id} /swarmd/services/{id}/history /system/df /tasks /tasks/{id} /volumes
/volumes/{name} config-inspect container-inspect container-ls image-inspect inspect network-inspect secret-inspect
service-inspect system-events task-inspect volume-inspect
"""
# These return what a task has, prints or failed with. Only a role that may read logs or enter tasks gets values.
CONTENTS = """
/containers/{id}/export /containers/{id}/logs /containers/{id}/top /images/get /images/{name...}/get /services/{id}/logs
/tasks/{id}/logs /swarmd/services/{id}/logs /swarmd/stacks/{name}/logs /swarmd/tasks/{id}/logs /swarmd/explain/{name}
/swarmd/watch container-logs container-top explain node-ps service-logs service-ps stack-logs stack-ps task-ls
"""
# A command's last word says whether it only reads. A new word must be added to one of the two.
READING = """
audit backups bundle diff doctor df events expiries explain features history info inspect keys logs ls port ps refusals
runs services show stats status top version whoami
"""
OTHERS = """
add adopt attach backup baseline build ca cancel commit completion config confirm-retention connect cp create dashboard
demote deploy dial-stdio disable discard disconnect enable exec export forget import init join join-token kill leave
load login logout migrate move order pause pin plan port-forward promote prune pull push quarantine reassign rebalance
rename renew restart restore retry rm rollback rotate rotate-keys run run-operation save scale schema search set start
start-empty stop tag task-pid token trigger unlock unlock-key unpause unpin update upgrade use verify wait
"""
NOW = f"{time.time():.3f}"
QUERIES = {
    "/events": f"until={NOW}",
    "/services": "status=true",
    "/containers/json": "all=true",
    "/containers/{id}/stats": "stream=false&one-shot=true",
    "/images/get": "names=busybox:latest",
}
FLAGS = {"--no-trunc": [], "--all": [], "--no-stream": [], "--verbose": [], "--until": [NOW]}


def request(token: str | None, method: str, path: str, body: Any = None, port: int = 0) -> tuple[int, str]:
    connection: http.client.HTTPConnection
    if port == 9000:
        context = ssl.create_default_context()
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        connection = http.client.HTTPSConnection(NODE, port, timeout=60, context=context)
    else:
        connection = http.client.HTTPConnection(NODE, port or 80, timeout=60)
    if not port:
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(60)
        connection.sock.connect(SOCKET)
    connection.request(method, path, body and json.dumps(body), {"Authorization": f"Bearer {token}"} if token else {})
    response = connection.getresponse()
    # The watch stream never ends, and its first line has every object.
    content = response.readline() if path == "/swarmd/watch" else response.read()
    connection.close()
    return response.status, str(response.headers) + content.decode(errors="replace")


def call(method: str, path: str, body: Any = None) -> Any:
    status, text = request(None, method, path, body)
    assert status < 300, (path, text)
    return json.loads(text.split("\n\n", 1)[1])


def run(token: str, words: list[str]) -> tuple[int, str]:
    done = subprocess.run(
        [SWARMCTL, "-H", f"unix://{SOCKET}", *words],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        env=os.environ | {"SWARMCTL_TOKEN": token, "DOCKER_CONFIG": str(Path.cwd() / "no-logins")},
        timeout=120,
        check=False,
    )
    return done.returncode, done.stdout.decode(errors="replace")


def markers(text: str) -> set[str]:
    """Also those in Base64, as the data of a config is."""
    for word in re.findall(r"[A-Za-z0-9+/]{16,}", text[:1_000_000]):
        text += base64.b64decode(word[: len(word) // 4 * 4]).decode(errors="replace")
    return {marker for marker in (PASSWORD, LABEL) if marker in text}


def permitted(role: str, subject: str) -> set[str]:
    if subject in OBJECTS.split():
        return {PASSWORD, LABEL} if role in READERS else {LABEL} if role == "viewer" else set()
    return {PASSWORD} if role in READERS and subject in CONTENTS.split() else set()


TOKENS = {role: call("POST", "/swarmd/tokens", {"Name": role, "Role": role})["Token"] for role in ROLES}
IMAGE = call("GET", "/services/shop_web")["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"]
NAMES = {
    "service": [one["Spec"]["Name"] for one in call("GET", "/services")],
    "task": [one["ID"] for one in call("GET", "/tasks")],
    "container": [one["Id"] for one in call("GET", "/containers/json?all=true")],
    "volume": [one["Name"] for one in call("GET", "/volumes")["Volumes"]],
    "network": ["shop_default", "local"],
    "secret": [one["ID"] for one in call("GET", "/secrets")],
    "config": [one["ID"] for one in call("GET", '/configs?filters={"label":["com.docker.stack.namespace=shop"]}')],
    "stack": ["shop", "broken"],
    "node": [one["ID"] for one in call("GET", "/nodes")],
    "image": [IMAGE],
    "token": ["viewer"],
    # Nothing listens there.
    "distribution": ["127.0.0.1:1/app"],
}
NAMES["explain"] = NAMES["service"] + NAMES["stack"] + NAMES["node"]
NAMES["name"] = ["shop_web", "box", "share"]


def route_probes() -> Iterator[tuple[str, str, Any]]:
    rows = re.findall(r"^\| `([A-Z]+) (/\S*)`", Path(REFERENCE, "rights.md").read_text(), re.MULTILINE)
    assert len(rows) > 200, rows
    for method, pattern in rows:
        kind = pattern.split("/{")[0].split("/")[-1].removesuffix("s")
        names = NAMES.get(kind, ["shop"]) if "{" in pattern else [""]
        query = "stdout=1&stderr=1" if pattern.endswith("/logs") else QUERIES.get(pattern)
        query = "from=1&to=2" if pattern.endswith("/diff") else query
        if method == "GET":
            # One archive of a container shows as much as all of them.
            for name in names[:1] if pattern.endswith("/export") else names:
                path = re.sub(r"\{.*?\}", name, pattern) + (f"?{query}" if query else "")
                yield from ((role, pattern, (method, path)) for role in ROLES)
        elif pattern != "/swarmd/session":
            # These roles can change nothing here. Their refusals go into the audit log.
            body = {"Env": [f"A={PASSWORD}"], "Cmd": [PASSWORD], "Labels": {"note": LABEL}}
            path = re.sub(r"\{.*?\}", names[0], pattern)
            yield from ((role, f"{method} {pattern}", (method, path, body)) for role in ROLES[:2])


def command_probes() -> Iterator[tuple[str, str, Any]]:
    sections = re.findall(
        r"^#+ swarmctl ([^\n]+)\n.*?^Usage: `(.*?)`(.*?)(?=^#+ swarmctl|\Z)",
        Path(REFERENCE, "commands.md").read_text(),
        re.MULTILINE | re.DOTALL,
    )
    assert len(sections) > 150, sections
    for name, usage, page in sections:
        words = name.split()
        if any(other.startswith(name + " ") for other, _, _ in sections) or words[-1] in OTHERS.split():
            continue
        assert words[-1] in READING.split(), f"add `{words[-1]}` to READING or OTHERS"
        flags = [word for flag, value in FLAGS.items() if re.search(f"{flag}[ `]", page) for word in [flag, *value]]
        argument = re.search(r"(?<![\[\w-])(\[)?([A-Z]+)", usage.replace("[OPTIONS]", ""))
        kind = "explain" if name == "explain" else argument[2].lower() if argument else ""
        names = NAMES.get(kind, ["shop"]) if argument and not argument[1] else []
        lists = [names] if "..." in usage or not names else [[one] for one in names[: None if kind == "explain" else 2]]
        for form in [[]] + ([["--pretty"]] if "--pretty" in page else []):
            for arguments in lists:
                yield from ((role, "-".join(words), words + flags + form + arguments) for role in ROLES)


def probe(role: str, subject: str, what: Any) -> tuple[bool, set[str]]:
    status, text = run(TOKENS[role], what) if isinstance(what, list) else request(TOKENS[role], *what)
    found = markers(text)
    for marker in found - permitted(role, subject):
        around = re.search(f".{{0,90}}{marker}.{{0,30}}", text)
        FAULTS.append(f"{role}, {what}: {around[0] if around else marker + ' in Base64'}")
    return status in (0, 200), found


def finished(operation: Any) -> Any:
    deadline = time.monotonic() + 120
    while (operation := call("GET", f"/swarmd/operations/{operation['ID']}"))["State"] == "running":
        assert time.monotonic() < deadline, operation
        time.sleep(0.1)
    return operation


FAULTS: list[str] = []
PROBES = [*route_probes(), *command_probes()]
with ThreadPoolExecutor(3) as pool:
    RESULTS = list(pool.map(lambda one: probe(*one), PROBES))
SEEN = {(*one[:2], marker) for one, (_, found) in zip(PROBES, RESULTS, strict=True) for marker in found}
print(f"{len(PROBES)} requests and commands, of which {sum(works for works, _ in RESULTS)} succeeded")
assert not FAULTS, "\n".join(sorted(FAULTS))
# The search can find the markers, and no permission in the lists is needless.
UNSEEN = [one for one in OBJECTS.split() if not {("admin", one, PASSWORD), ("viewer", one, LABEL)} & SEEN]
assert not UNSEEN, UNSEEN
assert ("viewer", "/services", LABEL) in SEEN

print("a role that may update a service gets its whole specification")
for reader in READERS:
    assert "<redacted>" not in request(TOKENS[reader], "GET", "/services")[1]
GUESS = '/services?filters={"label":["com.swarmd.drain.pre-stop=guess"]}'
assert [request(TOKENS[role], "GET", GUESS)[0] for role in ("viewer", "deployer")] == [403, 200]

print("the dashboard's files, plans and differences")
for file in Path(PAGES).iterdir():
    assert not markers(request(None, "GET", f"/{file.name}", port=9000)[1]), file
assert request(None, "GET", "/", port=9000)[0] == 200
PLAN = finished(call("POST", "/swarmd/stacks/shop/plan", {"Revision": 1}))
assert "environment.PASSWORD" in json.dumps(PLAN) and not markers(json.dumps(PLAN)), PLAN
assert not markers(json.dumps(call("GET", "/swarmd/services/shop_web/history?redact=true")))

print("the metrics and the audit log")
for scraper, expected in [(None, set[str]()), *((TOKENS[role], {LABEL}) for role in ["viewer", *READERS])]:
    metrics = request(scraper, "GET", "/metrics", port=9323)[1]
    assert markers(metrics) == expected and 'container_label_com_docker_swarm_service_name="shop_web"' in metrics
AUDIT = run(TOKENS["admin"], ["audit", "--format", "json"])[1]
assert "service.update" in AUDIT and "viewer" in AUDIT and not markers(AUDIT), markers(AUDIT)
