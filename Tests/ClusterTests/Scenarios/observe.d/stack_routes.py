"""The checks of 56-stack-routes.sh."""

import base64
import json
import os
import subprocess
import sys
import time
from pathlib import Path

from unix_http import Connection

SWARMCTL, SOCKET, FOLDER = sys.argv[1:]
STACK = "/swarmd/stacks/site"
VALUE = "a=b $HOME 'ü' \"x\"\n#end"
FILES = {
    "stack.yml": b"""services:
  web:
    image: busybox:latest
    command: sleep 1d
    init: true
    environment: [TEXT=$TEXT, "FOREIGN=${HOME:-}${PATH:-}${SWARMCTL_TOKEN:-}"]
    secrets: [key]
    configs: [page]
    volumes: [./app.conf:/etc/app.conf]
    deploy: {replicas: "${COUNT:-0}", update_config: {monitor: 1ms}}
secrets: {key: {file: key.bin}}
configs: {page: {file: page.txt}}
""",
    "key.bin": b"\xff\x00\r\n.",
    "page.txt": b"first",
    "app.conf": b"mounted",
}


def ctl(*arguments, status=0, **variables):
    environment = {"LD_LIBRARY_PATH": os.environ.get("LD_LIBRARY_PATH", ""), **variables}
    done = subprocess.run(
        [SWARMCTL, "-H", f"unix://{SOCKET}", *arguments],
        capture_output=True,
        cwd=FOLDER,
        env=environment,
        timeout=120,
        check=False,
    )
    assert done.returncode == status, done
    return (done.stderr if status else done.stdout).decode().strip()


TOKEN = ctl("token", "create", "-q", "--role", "deployer", "--stack", "site", "site-team")


def call(method, path, body=None, status=200, token=TOKEN):
    connection = Connection(SOCKET, 60)
    connection.request(method, path, body and json.dumps(body), {"Authorization": f"Bearer {token}"} if token else {})
    response = connection.getresponse()
    text = response.read()
    assert response.status == status, (path, response.status, text)
    return json.loads(text or "{}")


def until(read, condition):
    deadline = time.monotonic() + 120
    while not condition(value := read()):
        assert time.monotonic() < deadline, value
        time.sleep(0.05)
    return value


def follow(operation, condition):
    return until(lambda: call("GET", f"/swarmd/operations/{operation['ID']}", token=None), condition)


def finish(operation, state="succeeded"):
    ended = follow(operation, lambda now: now["State"] != "running")
    assert ended["State"] == state, ended
    return ended


def run(action, body):
    return finish(call("POST", f"{STACK}/{action}", body, 202))


def upload(files, **fields):
    for name, content in files.items():
        Path(FOLDER, name).write_bytes(content)
    return {"Files": {name: base64.b64encode(content).decode() for name, content in files.items()}, **fields}


def edit(**variables):
    source = call("GET", f"{STACK}/source")
    return {"Files": source["Files"], "Variables": source["Variables"] | variables, "Base": source["Base"]}


print("a bad or huge file gets the command line's message, and no file of the manager is read")
for text in [b"services:\n  web:\n    imgae: x\n", b"a: [", b"#" * ((4 << 20) + 1), b"a: " + b"[" * 100000]:
    found = call("POST", f"{STACK}/check", upload({"stack.yml": text}))["Diagnostics"]
    assert "\n".join(item["Text"] for item in found) == ctl("stack", "plan", "-c", "stack.yml", "site", status=1), found
first = upload(FILES, Variables={"TEXT": VALUE, "COUNT": "1"}, Base="")
for key, need in [(f"image: x, env_file: {FOLDER}/page.txt", "file"), (f"build: {FOLDER}", "folder")]:
    body = upload({"stack.yml": f"services: {{web: {{{key}}}}}".encode()}, Build=True)
    assert f"needs the local {need}" in finish(call("POST", f"{STACK}/plan", body, 202), "failed")["Error"]
call("POST", "/swarmd/stacks/other/deploy", first, 403)
call("POST", f"{STACK}/deploy", first | {"Prnue": True}, 400)
body = upload({"stack.yml": b"services: {web: {image: busybox, volumes: [/srv:/srv]}}"})
assert "Nothing was changed" in finish(call("POST", f"{STACK}/deploy", body, 202), "failed")["Error"]

print("an override file completes the stack file")
body = upload(
    {
        "stack.yml": b"services: {web: {ports: ['8080:3000']}}",
        "compose.override.yml": b"services: {web: {image: busybox, ports: ['8080:80']}}",
    }
)
assert call("POST", f"{STACK}/check", body)["Diagnostics"] == []
assert run("plan", body)["Ports"] == ["site_web publishes 80/tcp as port 8080"]

print("an uploaded folder is built")
built = {"stack.yml": b"services: {web: {build: .}}", "Dockerfile": b"FROM busybox\nCOPY go /\nRUN /go"}
assert "sum 3" in run("plan", upload(built | {"go": b"#!/bin/sh\necho sum $((1+2))"}, Build=True))["Output"]

print("the result equals that of stack deploy")
upload(FILES)
run("deploy", first | {"Fingerprint": run("plan", first)["Fingerprint"]})
assert ctl("stack", "plan", "-c", "stack.yml", "site", TEXT=VALUE, COUNT="1") == "Nothing to change in stack site."
assert ctl("service", "exec", "site_web", "sh", "-c", 'echo "$TEXT$FOREIGN"') == VALUE
assert ctl("service", "exec", "site_web", "cat", "/etc/app.conf") == "mounted"
stack = call("GET", STACK)
assert (stack["Drift"], stack["Revision"]["Author"]) == ([], "token site-team (dashboard)"), stack

print("the file comes back without its secrets, and of two editors the second gets a conflict")
call("POST", f"{STACK}/deploy", first, 409)
stale = edit()
assert stale["Files"] == first["Files"] | {"key.bin": None} and stale["Variables"] == {"TEXT": None, "COUNT": None}
run("deploy", edit(COUNT="0"))
call("POST", f"{STACK}/deploy", stale, 409)
difference = call("GET", f"{STACK}/diff?from=1&to=2")
plain = json.loads(ctl("stack", "diff", "--format", "json", "site"))
(hidden,) = plain["Changes"][0]["Fields"]
hidden |= dict.fromkeys(["Old", "New", "OldValue", "NewValue"], "<redacted>")
assert difference == plain
(planned,) = run("plan", edit(TEXT="next"))["Plan"]["Changes"][0]["Fields"]
assert planned == hidden | {"Path": "TaskTemplate.ContainerSpec.Env[TEXT]", "Key": "environment.TEXT"}
assert [field["Path"] for change in difference["Changes"] for field in change["Fields"]] == ["Mode.Replicated.Replicas"]
stale = edit()
run("deploy", edit(UNUSED="1"))
call("POST", f"{STACK}/deploy", stale, 409)
stored, _ = ctl("secret", "ls", "-q", "--filter", "name=site_source").split()
own = ["--detach", "--name", "site_reader", "--label", "com.docker.stack.namespace=site"]
name = call("GET", f"/secrets/{stored}")["Spec"]["Name"]
assert name in ctl("service", "create", *own, "--secret", name, "busybox", status=1, SWARMCTL_TOKEN=TOKEN)

print("a change after the plan is a conflict, and shows as drift")
seen = run("plan", {"Revision": 1})["Fingerprint"]
Path(FOLDER, "next").write_text("second")
assert ctl("config", "rotate", "--detach", "site_page", "next") == "site_page.2"
call("POST", "/swarmd/configs/site_page/rotate", {"Data": "eA=="}, 409)
call("POST", f"{STACK}/rollback", {"Revision": 1, "Fingerprint": seen}, 409)
assert [stack["Drift"] for stack in call("GET", "/swarmd/stacks")] == [["site_web"]]
ctl("stack", "rollback", "site")
assert "UNUSED" not in edit()["Variables"]

print("a canary is no success, and a file that is too large to store is asked for again")
canary = FILES["stack.yml"].replace(b"deploy: {", b"deploy: {labels: {com.swarmd.canary.steps: '50%:manual'}, ")
until(lambda: call("GET", "/services/site_web").get("UpdateStatus", {}).get("State"), lambda state: state != "updating")
until(lambda: ctl("stack", "services", "--format", "{{.Replicas}}", "site"), lambda count: count == "1/1")
body = upload(FILES | {"stack.yml": canary, "logo": bytes(450000)}, Variables={"TEXT": "next", "COUNT": "1"})
finish(call("POST", f"{STACK}/deploy", body, 202), "held")
assert edit()["Files"] == body["Files"] | {"key.bin": None, "logo": None}
assert "logo" in call("POST", f"{STACK}/check", edit(), 400)["message"]

print("a deployer places no data, and a node reports its disk")
for verb, field in [("backup", "Command"), ("verify", "Command"), ("restore", "As"), ("restore", "Node")]:
    call("POST", f"/swarmd/volumes/site_data/{verb}", {field: "x"}, 403)
usage = call("GET", "/swarmd/nodes/node4/disk-usage", token=None)
assert 0 < usage["Disks"][0]["FreeBytes"] < usage["Disks"][0]["TotalBytes"] and usage["Kinds"][0]["Bytes"] > 0, usage

print("an operation ends when it is stopped, or its token is revoked")
slow = upload(
    {"stack.yml": b"services: {slow: {image: busybox, command: sleep 1d, init: true, deploy: {mode: replicated-job}}}"}
)
operation = follow(call("POST", f"{STACK}/deploy", slow, 202), lambda now: "site_slow:" in now["Output"])
call("DELETE", STACK, status=409)
call("POST", f"/swarmd/operations/{operation['ID']}/stop", status=204)
finish(operation, "stopped")
operation = call("POST", f"{STACK}/deploy", slow, 202)
ctl("token", "rm", "site-team")
assert "revoked" in finish(operation, "failed")["Error"]

finish(call("DELETE", STACK, status=202, token=None))
call("GET", STACK, status=404, token=None)
wanted = {"token:site-team stack.deploy site", "token:site-team service.create site_web"}
until(
    lambda: set(ctl("audit", "--stack", "site", "--format", "{{.Actor}} {{.Action}} {{.Name}}").split("\n")),
    wanted.issubset,
)
