"""The pages of volumes, access, hosts, networks and disks, as an admin uses them."""

import json
import os
import subprocess
from pathlib import Path

from chromium import ENTER, ESCAPE
from harness import browser, confirm, ctl, go, running_task


def check_tokens():
    go("#/access", "access")
    browser.click("[data-action=create-token]")
    browser.insert("robot")
    browser.fill("input[name=stacks]", "shop, blog")
    confirm("token create --role viewer --stack shop --stack blog --expires 720h robot")
    caller = browser.run(
        "const headers = { Authorization: `Bearer ${document.querySelector('[name=token]').value}` };"
        "return (await fetch('/swarmd/whoami', { headers })).json()"
    )
    assert caller.pop("ExpiresAt")
    assert caller == {"Name": "token robot", "Role": "viewer", "Stacks": ["blog", "shop"]}, caller
    browser.type(ESCAPE)
    browser.see_none("[name=token]")
    browser.click("[data-id=robot] [data-action=revoke]")
    confirm("token rm robot")
    assert "robot" not in ctl("token", "ls")


def check_policy():
    def edit():
        browser.click("[data-id=shop] [data-action=edit-policy]")
        browser.fill("input[name=MemoryBytes]", "1 GiB")

    def stored():
        return json.loads(ctl("policy", "inspect", "shop"))[0]["Policy"]

    edit()
    ctl("policy", "set", "--max-priority=0", "--share=network:browser", "--cpus=1.001", "shop")
    theirs = stored()
    browser.type(ENTER)
    browser.see("dialog[open] [role=alert]", "while you were editing it")
    browser.type(ESCAPE)
    edit()
    confirm("policy set --memory 1GiB shop")
    assert stored() == {**theirs, "MemoryBytes": 1 << 30}
    browser.see("[data-id=shop]", "of 1 GiB")
    browser.click(".toast.warn button")
    ctl("policy", "rm", "shop")


def check_lists():
    certificate, key = (Path(os.environ["CLUSTER_DIR"], name) for name in ("host.pem", "host.key"))
    request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3 -subj /CN=shop.test"
    files = ["-addext", "subjectAltName=DNS:shop.test", "-out", certificate, "-keyout", key]
    subprocess.run([*request.split(), *files], check=True, capture_output=True)
    ctl("edge", "certificate", "add", certificate, key)
    go("#/hosts", "hosts")
    browser.see("[data-id='shop.test']", "Expires soon")
    assert not browser.texts("[data-action=renew]")
    ctl("edge", "certificate", "rm", "shop.test")
    ctl("token", "create", "--role", "viewer", "--expires", "240h", "ending")
    go("#/", "overview")
    browser.see("[data-card=expiries]", "The access token ending expires on")
    browser.see("[data-card=expiries]", "swarmctl token create")
    ctl("token", "rm", "ending")
    go("#/networks", "networks")
    browser.see("[data-id=browser]", "shop_client, shop_web")
    browser.see("[data-card=refusals]", "No refusals")
    go("#/disks", "disks")
    browser.see("[data-card=disk-node2] [data-id=Images]", "MiB")


def move_volume_to(node):
    flags = ["--detach", "--no-resolve-image", "--stop-signal=KILL", "--constraint=node.hostname==node1"]
    ctl("service", "create", "--name=notes", *flags, "--mount=src=notes,dst=/data", "busybox:latest", "sleep", "9999")
    running_task("notes", 1)
    ctl("service", "exec", "notes", "touch", "/data/kept")
    ctl("service", "update", "--detach", "--constraint-rm=node.hostname==node1", "notes")
    go("#/volumes/notes", "volume")
    browser.click("[data-action=move]")
    browser.click(f"dialog[open] option[value={node}]")
    confirm(f"volume move --node {node} notes")
    browser.see("[data-card=operation]", f"Moved notes to {node}.notes is running")


def recover_volume_from(node):
    go("#/volumes/notes", "volume")
    browser.see("[data-card=choices]", f"{node}, which is down")
    browser.click("[data-card=choices] [data-action=restore-copy]")
    browser.see("dialog[open]", f"This replaces the data of notes on {node}")
    browser.insert("note" + ENTER)
    assert browser.texts("dialog[open] input:invalid") and not browser.texts("[aria-busy]")
    browser.insert("s")
    confirm("volume restore --copy")
    browser.see("[data-card=operation]", "Restored notes on node1.notes is running")
    assert ctl("service", "exec", "notes", "ls", "/data") == "kept"
