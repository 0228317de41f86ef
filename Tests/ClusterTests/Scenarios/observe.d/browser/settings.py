"""A service's settings, their editor, and the pages of secrets and backups. The tests share the stack `blog`."""

import json
import os
from pathlib import Path

from chromium import ENTER, ESCAPE, wait
from harness import MARKUP, browser, check_page, confirm, ctl, go, running_task, sign_in

DIRECTORY = Path(os.environ["CLUSTER_DIR"], "blog")
# No registry listens there, so the lookup of the image fails at once.
NEW_IMAGE = "127.0.0.1:9/blog:2"
CONFIRM = "dialog[open]:last-of-type [data-action=confirm]"
SERVICE = {
    "image": "busybox:latest",
    "command": ["sleep", "9999"],
    "stop_signal": "KILL",
    "environment": {"PASSWORD": "first-password", "OLD": "1", "NOTE": f"{MARKUP}\r\nsecond line"},
    "ulimits": {"fsize": 2**63 - 1},
    "secrets": ["key"],
    "configs": ["site"],
    "volumes": ["data:/data"],
    "deploy": {
        "labels": {"traefik.enable": "true", "traefik.http.routers.blog.rule": "Host(`blog.test`)"},
        "placement": {"constraints": ["node.hostname==node1"]},
        "update_config": {"monitor": "1ms"},
    },
}


def deploy():
    DIRECTORY.mkdir(exist_ok=True)
    (DIRECTORY / "content").write_text("file-content")
    file = {"file": "content"}
    stack = {"services": {"web": SERVICE}, "secrets": {"key": file}, "configs": {"site": file}, "volumes": {"data": {}}}
    (DIRECTORY / "stack.json").write_text(json.dumps(stack))
    ctl("stack", "deploy", "--detach", "--resolve-image=never", "-c", DIRECTORY / "stack.json", "blog")


def spec():
    return json.loads(ctl("service", "inspect", "blog_web"))[0]["Spec"]


def check_overview():
    go("#/services/blog_web", "service")
    browser.see("[data-card=hosts] a[href^='https://blog.test']")
    browser.click("[data-card=settings] summary")
    browser.see("[data-card=settings]", f"Ulimits[fsize].Hard{2**63 - 1}")
    assert "first-password" not in browser.texts("body")[0]
    browser.click("[data-action=values]")
    browser.see("[data-card=settings]", "PASSWORDfirst-password")
    check_page()


def check_secrets():
    browser.click("[data-card=settings] a[href$=blog_key]")
    browser.see("[data-card=secrets] [data-id=blog_key] a", "blog_web")
    go("#/secrets", "secrets")
    browser.see("[data-card=configs] [data-id=blog_site] a", "blog_web")


def check_backups():
    running_task("blog_web", 1)
    ctl("volume", "target", "add", "--password-file", DIRECTORY / "content", "shelf", DIRECTORY / "repository")
    go("#/volumes", "volumes")
    browser.click("[data-id=blog_data] a.name")
    browser.click("[data-action=backup]")
    confirm("volume backup --target shelf blog_data")
    browser.see("[data-card=backups] tbody tr", "Saved")
    (snapshot,) = (DIRECTORY / "repository/snapshots").iterdir()
    assert browser.texts("[data-card=backups] .mono") == [snapshot.name[:8]]
    browser.see("[data-card=operation]", f"Backed up blog_data as snapshot {snapshot.name[:8]}")
    assert browser.texts("main [data-action]") == ["Back up", "Restore", "Verify", "Pin"]


def check_conflict():
    go("#/services/blog_web", "service")
    browser.click("[data-action=edit]")
    browser.fill("[data-variable=OLD] textarea", "mine" + ENTER)
    browser.click(CONFIRM)
    browser.see(".changes ins", r'"mine\n"')
    ctl("service", "update", "--detach", "--env-add=OLD=theirs", "blog_web")
    theirs = spec()
    browser.click(CONFIRM)
    browser.see("dialog[open] [role=alert]", "changed while you were editing it (Env[OLD])")
    assert spec() == theirs
    browser.click("dialog:has(.changes) [data-action=cancel]")
    browser.click("dialog:has(.variables) [data-action=cancel]")
    browser.see_none("dialog")


def check_edit():
    expected = spec()
    browser.click("[data-action=edit]")
    browser.fill("input[name=image]", NEW_IMAGE)
    browser.fill("[data-variable=PASSWORD] textarea", "second-password")
    browser.click("[data-variable=OLD] button")
    browser.click("[data-action=add-variable]")
    browser.insert("NEW")
    browser.fill("[data-variable=''] textarea", MARKUP)
    browser.fill("input[name=MemoryBytes]", "plenty" + ENTER)
    browser.see("dialog[open] [role=alert]", '"plenty" is not a valid limit')
    browser.fill("input[name=MemoryBytes]", "64m" + ENTER)
    browser.see("dialog[open]", "The next deployment of the stack blog undoes this change")
    assert browser.texts(".changes ins") == [MARKUP, "second-password", NEW_IMAGE, NEW_IMAGE, "64 MiB"]
    assert spec() == expected
    check_page()
    reviewed = browser.texts(".changes")
    # An autoscaler's change is no conflict, and is kept.
    ctl("service", "scale", "--detach", "blog_web=0")
    variables = "--env-add PASSWORD=VALUE --env-add NEW=VALUE --env-rm OLD"
    confirm(f"service update --image {NEW_IMAGE} {variables} --limit-memory 64MiB blog_web")
    container = expected["TaskTemplate"]["ContainerSpec"]
    container["Env"] = [f"NOTE={SERVICE['environment']['NOTE']}", "PASSWORD=second-password", f"NEW={MARKUP}"]
    container["Image"] = expected["Labels"]["com.docker.stack.image"] = NEW_IMAGE
    expected["TaskTemplate"].setdefault("Resources", {})["Limits"] = {"MemoryBytes": 64 << 20}
    expected["Mode"]["Replicated"]["Replicas"] = 0
    assert spec() == expected, (spec(), expected)
    browser.see("[data-card=settings]", "64 MiB")
    browser.click("[data-revision='3'] [data-action=changes]")
    browser.see(".changes ins", "<redacted>")
    assert "-password" not in browser.texts("dialog[open]")[0] and NEW_IMAGE in browser.texts(".changes ins")
    browser.click("[data-action=changed-values]")
    assert browser.texts(".changes") == reviewed


def check_viewer():
    sign_in("viewer")
    go("#/services/blog_web", "service")
    browser.see("[data-card=settings]", "PASSWORDhidden")
    browser.click("[data-revision='3'] [data-action=changes]")
    browser.see("dialog[open]", "Hidden values may have changed in Env")
    assert "-password" not in browser.texts("body")[0] and not browser.texts("[data-action=values]")
    browser.type(ESCAPE)
    assert not browser.texts("[data-action=edit]")


def check_settings():
    deploy()
    deployed = spec()
    sign_in("deployer", "--stack=blog")
    check_overview()
    check_secrets()
    check_backups()
    check_conflict()
    check_edit()
    check_viewer()
    deploy()
    assert spec()["TaskTemplate"] == deployed["TaskTemplate"], "the deployment did not undo the edit"
    ctl("stack", "rm", "blog")
    wait("the container's removal", lambda: not ctl("ps", "--all", "--quiet", "--filter=name=blog_web"))
    ctl("volume", "rm", "blog_data")
    ctl("volume", "target", "rm", "shelf")
    ctl("token", "rm", "browser-deployer")
    sign_in("admin")
