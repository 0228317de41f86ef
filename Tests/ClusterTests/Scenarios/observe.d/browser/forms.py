"""The forms for nodes, volumes, disks, the edge and backup targets. tutorial.sh has the success of the last two."""

import json
import os
from pathlib import Path

from chromium import ENTER, ESCAPE, wait
from harness import MARKUP, browser, check_page, cluster, confirm, ctl, go, running_task, sign_in, token

FILES = Path(os.environ["CLUSTER_DIR"])
SERVICE = ["service", "create", "--detach", "--no-resolve-image", "--stop-signal=KILL"]
SLEEP = ["busybox:latest", "sleep", "9999"]


def worker(*arguments):
    return cluster("ctl", "4", *arguments)


def fill(**fields):
    for name, text in fields.items():
        browser.fill(f"dialog[open] [name={name}]", text)


def submit():
    browser.click("dialog[open] [data-action=confirm]")


def refused(text):
    submit()
    browser.see("dialog[open] .dialog-error [role=alert]", text)


def invalid(name):
    """The browser keeps the form from being sent."""
    submit()
    browser.see(f"dialog[open] [name={name}]:invalid:focus")


def close():
    check_page()
    browser.type(ESCAPE)
    browser.see_none("dialog")


def check_labels():
    def labels():
        return json.loads(ctl("node", "inspect", "node4"))[0]["Spec"]["Labels"]

    go("#/nodes/node4", "node")
    browser.click("[data-action=add-label]")
    fill(key="a=b")
    invalid("key")
    fill(key="disk", value=MARKUP)
    confirm("node update --label-add 'disk=<img")
    browser.see("[data-card=labels]", f"disk={MARKUP}")
    browser.click("[data-action=add-label]")
    fill(key="disk", value="other")
    refused("has the label disk already")
    close()
    browser.click("[data-action=change-label]")
    fill(value="ssd")
    ctl("node", "update", "--label-add=zone=a", "node4")
    confirm("node update --label-add disk=ssd node4")
    assert labels() == {"disk": "ssd", "zone": "a"}

    ctl(*SERVICE, "--name=picky", "--constraint=node.labels.disk==ssd", *SLEEP)
    running_task("picky", 1)
    browser.click("[data-id=disk] [data-action=remove-label]")
    submit()
    browser.see("dialog[open] .notice.warn", "icky")
    invalid("accept")
    assert "disk" in labels()
    browser.click("dialog[open] [name=accept]")
    confirm("node update --label-rm disk node4")
    assert labels() == {"zone": "a"}
    ctl("service", "rm", "picky")


def check_join_command():
    go("#/nodes", "nodes")
    browser.click("[data-action=add-node]")
    for role in "worker", "manager":
        browser.click(f"dialog[open] [data-value={role}]")
        command = f"swarmctl swarm join --token {ctl('swarm', 'join-token', '--quiet', role)} 198.18.0.11:2377"
        browser.see(f"[data-role={role}] code", command)
        browser.click("dialog[open] [data-action=copy]")
        browser.see("dialog[open] [role=status]", "Copied")
        assert browser.run("return String(getSelection())") == command
    close()


def check_backup_target():
    repository, password = FILES / "forms-repository", FILES / "forms-password"
    password.write_text("throw-away")
    ctl("volume", "target", "add", f"--password-file={password}", "first", str(repository))
    go("#/volumes", "volumes")
    browser.click("[data-action=add-target]")
    invalid("Address")
    fill(Address="s3:https://127.0.0.1/bucket")
    invalid("AWS_ACCESS_KEY_ID")
    fill(Address="sftp:user@127.0.0.1:/path")
    invalid("SSHKey")
    fill(Address="relative/path")
    invalid("Password")
    browser.click("[data-action=generate]")
    refused("the address must be an absolute directory")
    fill(Address=str(repository), Password="not the password")
    refused("The repository exists, and has another password")
    assert "not the password" not in browser.texts("dialog")[0]
    browser.click("dialog[open] summary")
    fill(variables="no value")
    refused("NAME=value")
    fill(variables=" ", Name="first", Address=f"{repository}-2")
    refused("The target first exists already")
    browser.click("dialog[open] [name=Replace]")
    refused("new credentials cannot move it")
    close()
    assert "offsite" not in ctl("volume", "target", "ls", "--format={{.Name}}") and not Path(f"{repository}-2").exists()
    browser.click("[data-id=first] [data-action=check-target]")
    browser.see("[data-card=targets] [data-id=first]", "Readable0 snapshots")


def check_edge():
    go("#/hosts", "hosts")
    browser.click("[data-action=enable-edge]")
    fill(Email="nobody")
    invalid("Email")
    browser.click("dialog[open] summary")
    fill(Email="admin@example.test", Directory="http://127.0.0.1/directory")
    refused("must be an https:// URL")
    fill(Directory="none", CACertificates="no certificate")
    refused("certificates in PEM")
    fill(CACertificates=" ", Mount="colour=red")
    refused("colour")
    ctl(*SERVICE, "--name=holder", "--replicas=0", "--publish=80:80", *SLEEP)
    fill(Mount=" ")
    refused("holder publishes port 80 or 443")
    close()
    ctl("service", "rm", "holder")
    assert "edge" not in ctl("service", "ls", "--format={{.Name}}").split()


def prepare_worker():
    """Gives the worker a volume in use, an unused one, a stopped container and an unused image."""
    ctl(*SERVICE, "--name=scratch", "--constraint=node.hostname==node4", "--mount=src=scratch,dst=/data", *SLEEP)
    worker("volume", "create", "spare")
    worker("run", "--name=stopped", "--network=none", "busybox:latest", "sh", "-c", "seq 99999 >/numbers")
    worker("commit", "stopped", "unused:1")
    running_task("scratch", 1)


def check_viewer():
    sign_in("viewer")
    pages = [
        ("#/nodes", "nodes", "[data-node=node4]"),
        ("#/nodes/node4", "node", "[data-card=labels] [data-id=zone]"),
        ("#/disks", "disks", "[data-card=disk-node4] [data-id=Images]"),
        ("#/hosts", "hosts", "[data-card=hosts]"),
        ("#/volumes/scratch", "volume", "[data-card=details]"),
        ("#/volumes", "volumes", "[data-card=targets] [data-id=first]"),
    ]
    for address, view, content in pages:
        go(address, view)
        browser.see(content)
        assert not browser.texts("main [data-action]:not([data-action=check-target])"), address
    assert not browser.texts(".sign-in-state a")
    routes = [
        ("POST", "/swarmd/edge/enable"),
        ("POST", "/swarmd/backup-targets"),
        ("POST", "/swarmd/nodes/node4/prune?kind=images"),
        ("DELETE", "/swarmd/volumes/spare?node=node4"),
    ]
    send = "return (await fetch(arguments[1], { method: arguments[0], headers: arguments[2] })).status"
    for method, path in routes:
        assert browser.run(send, method, path, {"Authorization": f"Bearer {token('viewer')}"}) == 403, path
    sign_in("admin")


def check_volume_removal():
    go("#/volumes/scratch", "volume")
    browser.click("[data-action=remove-volume]")
    browser.see("dialog[open]", "No backup of this volume is known")
    invalid("typed-name")
    browser.insert("scratch" + ENTER)
    browser.see("dialog[open] .dialog-error", "still has scratch, so nothing was removed")
    assert "scratch" in worker("volume", "ls", "--quiet").split()
    ctl("service", "rm", "scratch")
    wait("the container's removal", lambda: not worker("ps", "--all", "--quiet", "--filter=volume=scratch"))
    confirm("volume rm scratch  # on node4")
    browser.see("body[data-view=volumes] [data-card=targets]")
    browser.see_none("main [href='#/volumes/scratch']")
    assert "scratch" not in worker("volume", "ls", "--quiet").split()


def check_free_space():
    go("#/disks", "disks")
    browser.click("[data-card=disk-node4] [data-action=free-space]")
    browser.click("dialog[open] [name=images]")
    refused("Choose what to remove")
    browser.click("dialog[open] [name=images]")
    browser.click("dialog[open] [name=containers]")
    confirm("container prune  # on node4\nswarmctl image prune --all  # on node4")
    browser.see(".toast", "Freed")
    assert "stopped" not in worker("ps", "--all", "--format={{.Names}}").split()
    images = worker("image", "ls", "--format={{.Repository}}").split()
    assert "busybox" in images and "unused" not in images, images
    assert "spare" in worker("volume", "ls", "--quiet").split()


def check_all():
    prepare_worker()
    check_labels()
    check_join_command()
    check_backup_target()
    check_edge()
    check_viewer()
    check_volume_removal()
    check_free_space()
    worker("volume", "rm", "spare")
    ctl("volume", "target", "rm", "first")
    ctl("node", "update", "--label-rm=zone", "node4")
