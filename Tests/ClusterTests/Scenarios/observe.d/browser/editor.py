"""The editor of stack files, and its drafts."""

import base64
import json
import tempfile
from pathlib import Path

from chromium import CONTROL, ENTER, ESCAPE, SHIFT, TAB, wait
from harness import SITE, browser, check_page, ctl, go, sign_in

VIEW = "document.querySelector('.CodeMirror').CodeMirror"
STACK = "services:\n  web:\n    image: 127.0.0.1:9/web\n    deploy:\n      replicas: 0\n"
PASSWORD = "    environment:\n      DB_PASSWORD: in-stack-file\n"
SECRETS = "    env_file: settings\n    command: $WORD\nsecrets: {key: {file: key}}\nconfigs: {page: {file: page}}\n"


def text() -> str:
    browser.see(".code-editor")
    return browser.run("return document.querySelector('.code-editor textarea').value")


def write(content: str) -> None:
    browser.see(".code-editor")
    script = "const area = document.querySelector('.code-editor textarea'); area.value = arguments[0];"
    browser.run(script + "area.dispatchEvent(new Event('input'))", content)


def press(label: str) -> None:
    script = """const found = [...document.querySelectorAll('button')].findLast(
          each => each.textContent == arguments[0]);
        found?.click(); return Boolean(found)"""
    wait(f"the button {label}", lambda: browser.run(script, label))


def upload(field: str, files: dict[str, bytes]) -> None:
    script = """const chosen = new DataTransfer(), input = document.querySelector(`input[name=${arguments[0]}]`);
        for (const [name, data] of Object.entries(arguments[1])) {
          chosen.items.add(new File([Uint8Array.from(atob(data), each => each.charCodeAt(0))], name));
        }
        input.files = chosen.files; input.dispatchEvent(new Event('change'))"""
    browser.run(script, field, {name: base64.b64encode(data).decode() for name, data in files.items()})


def reload() -> None:
    browser.command("/refresh", {})
    browser.see(".code-editor")


def stored() -> str:
    return browser.run("return JSON.stringify([{...sessionStorage}, {...localStorage}])")


def stored_file() -> str:
    saved = browser.run("return Object.entries(sessionStorage).find(([key]) => key.includes('draft'))[1]")
    return base64.b64decode(dict(json.loads(saved)["files"])["stack.yml"]).decode()


def start(name: str = "") -> None:
    """Opens an empty editor."""
    if browser.texts("[data-action=sign-out]"):
        browser.click("[data-action=sign-out]")
    sign_in("deployer")
    go("#/deploy", "deploy")
    assert text() == ""
    if name:
        browser.fill("input[name=stack]", name)


def has_focus() -> bool:
    return browser.run(f"return {VIEW}.hasFocus()")


def check_typing() -> None:
    start("typed")
    browser.click(".CodeMirror")
    wait("the schema", lambda: browser.type(" ", holding=CONTROL) or browser.texts(".CodeMirror-hint"))
    browser.type("servi" + ENTER * 2 + "web:" + ENTER + "image: busybox" + ENTER + "deploy:" + ENTER + "mode: g")
    browser.see(".CodeMirror-hint-active", "global")
    # A finished word is not completed to a longer one.
    browser.type("lobal" + ENTER + "labels:" + ENTER + "shm-s")
    browser.see(".CodeMirror-hint-active", "com.swarmd.container.shm-size")
    assert browser.texts(".CodeMirror-hint-active p") != [""]
    browser.type(ENTER + "1g" + ENTER + TAB)
    lines = ["services: ", "  web:", "    image: busybox", "    deploy:", "      mode: global", "      labels:"]
    typed = "\n".join([*lines, "        com.swarmd.container.shm-size: 1g", ""])
    assert text() == typed + " " * 10, text()
    browser.type(TAB * 2, holding=SHIFT)
    assert text() == typed + " " * 6, text()
    browser.type("z", holding=CONTROL)
    assert text() != typed + " " * 6
    browser.type("y", holding=CONTROL)
    assert text() == typed + " " * 6, text()
    browser.see(".cm-atom", "image")
    browser.see(".diagnostics", "No errors")

    before = text()
    browser.type(ESCAPE + TAB)
    assert not has_focus()
    browser.type(TAB, holding=SHIFT)
    assert has_focus()
    browser.type(TAB, holding=SHIFT)
    assert not has_focus() and text() == before

    write(before.replace("shm-size", "shm_size"))
    browser.see(".diagnostics .notice.bad", "the nearest known one is com.swarmd.container.shm-size")
    browser.see(".code-mark.bad[data-line='7']")
    write(STACK.replace("    image", "  \timage"))
    browser.see(".diagnostics .notice.bad", "tab")
    browser.see(".code-mark.bad[data-line='3']")

    write("")
    browser.click(".CodeMirror")
    browser.type("serv")
    browser.see(".CodeMirror-hint")
    go("#/stacks", "stacks")
    browser.see_none(".CodeMirror-hint")


def check_loading() -> None:
    """Only the deploy view loads the library."""
    loaded = "return performance.getEntriesByType('resource').filter(({name}) => name.includes('codemirror')).length"
    go("#/stacks", "stacks")
    browser.command("/refresh", {})
    browser.see("body[data-view=stacks][data-connection=live]")
    assert browser.run(loaded) == 0
    go("#/deploy", "deploy")
    browser.see(".CodeMirror")
    assert browser.run(loaded) == 2


def check_long_file() -> None:
    start("long")
    content = "".join(f"# line {number}\n" for number in range(1, 5001)) + STACK + "    imgae: x\n"
    upload("main", {"stack.yml": content.replace("\n", "\r\n").encode()})
    # The browser's search finds only what is drawn.
    browser.see(".CodeMirror-line", "# line 400")
    browser.run("document.querySelector('.CodeMirror-scroll').scrollTop = 50000")
    browser.see(".CodeMirror-line", "# line 2505")
    press("Go to line 5006")
    browser.see(".code-mark.bad[data-line='5006']")
    browser.type("#")
    assert stored_file() == content.replace("imgae", "#imgae").replace("\n", "\r\n")


def check_templates() -> None:
    start()
    go("#/stacks", "stacks")
    browser.run("location.hash = '#/deploy?template=postgres'")
    wait("the template", lambda: "postgres" in text())
    browser.click(".CodeMirror")
    browser.type("#mine")
    browser.run("location.hash = '#/deploy?template=monitoring'")
    browser.see("dialog .notice", "replaces the files")
    assert "#mine" in text()
    press("Use template")
    wait("the other template", lambda: "prometheus" in text() and "#mine" not in text())
    assert browser.run("return document.querySelector('input[name=stack]').value") != "postgres"
    files = browser.texts("select[aria-label=File] option")
    reload()
    assert browser.texts("select[aria-label=File] option") == files and not browser.texts("dialog")
    assert "stack.schema.json" not in files
    upload("files", {"stack.schema.json": b"{}", "notes": b""})
    wait("one more file", lambda: browser.texts("select[aria-label=File] option") == [*files, "notes"])


def check_draft() -> None:
    start("drafted")
    write(STACK + SECRETS)
    files = {"settings": b"A=in-env-file", "key": b"in-secret-file", "spare": b"in-unused-file", "page": b"public"}
    upload("files", files)
    browser.fill("textarea[aria-label=WORD]", "in-variable")
    browser.click("[data-card=options] summary")
    browser.fill("[data-card=options] input[type=password]", "in-login")
    browser.see(".diagnostics .notice.warn", "the file spare is not used")
    browser.see(".diagnostics", "No errors")
    found = [name for name, data in files.items() if base64.b64encode(data).decode() in stored()]
    assert found == ["page"] and "in-variable" not in stored() and "in-login" not in stored(), stored()
    for _ in range(2):
        reload()
        assert text() == STACK + SECRETS and browser.texts("select[aria-label=File] option") == ["stack.yml", "page"]
        for name in "file settings", "file key", "file spare", "variable WORD", "registry login":
            browser.see(".deploy > .notice.warn", name)
        browser.see(".diagnostics .notice.bad")
    browser.fill("textarea[aria-label=WORD]", "again")
    assert "WORD" not in browser.texts(".deploy > .notice")[0]
    press("Discard draft")
    press("Discard")
    wait("an empty editor", lambda: text() == "")
    assert "draft" not in stored()

    browser.run("Storage.prototype.setItem = () => { throw new DOMException('', 'QuotaExceededError') }")
    write(STACK)
    browser.see(".deploy > .notice.warn", "storage is full")
    reload()


def check_password_in_file() -> None:
    start("written")
    write(STACK + PASSWORD)
    assert "DB_PASSWORD" in stored_file() and "in-stack-file" not in stored_file()
    reload()
    browser.see(".deploy > .notice.warn", "variable DB_PASSWORD")
    browser.see(".diagnostics .notice.bad", "DB_PASSWORD")
    browser.fill("textarea[aria-label=DB_PASSWORD]", "again")
    browser.see(".diagnostics", "No errors")


def check_end_of_sign_in() -> None:
    def enter(name: str) -> None:
        created = ctl("token", "create", "--quiet", "--expires=1h", "--role=deployer", name)
        browser.open(f"{SITE}/#token={created}")
        browser.see(".caller", name)
        go("#/deploy", "deploy")

    def revoke(name: str) -> None:
        ctl("token", "rm", name)
        browser.command("/refresh", {})
        browser.see("body[data-view=sign-in]")

    enter("first")
    write(STACK)
    revoke("first")
    enter("second")
    assert text() == ""
    revoke("second")
    enter("first")
    assert text() == STACK
    browser.click("[data-action=sign-out]")
    assert "draft" not in stored()
    ctl("token", "rm", "first")

    # A link names nobody. The next one gets what a reload would keep.
    enter("dashboard-link-00000001")
    browser.fill("input[name=stack]", "linked")
    write(STACK + "    command: $WORD\n")
    browser.fill("textarea[aria-label=WORD]", "in-variable")
    enter("dashboard-link-00000002")
    browser.see(".deploy > .notice.warn", "variable WORD")
    browser.click("[data-action=sign-out]")
    ctl("token", "rm", "dashboard-link-00000001", "dashboard-link-00000002")


def check_deployments() -> None:
    def deploy(result: str) -> None:
        press("Review the plan")
        press("Deploy")
        browser.see("[data-card=progress] .badge", result)

    start("edited")
    write(STACK)
    deploy("succeeded")
    wait("the draft's removal", lambda: "draft" not in stored())

    # The plan cannot know that the secret will be gone. The stored file stays, and so does the draft.
    go("#/deploy?stack=edited", "deploy")
    assert text() == STACK
    changed = STACK + "    secrets: [brief]\nsecrets: {brief: {external: true}}\n"
    write(changed)
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "stack.yml")
        file.write_text(STACK.replace("replicas: 0", "replicas: 0\n      labels: {by: another}"))
        ctl("secret", "create", "brief", str(file))
        press("Review the plan")
        browser.see("dialog h2", "Deploy edited?")
        ctl("secret", "rm", "brief")
        press("Deploy")
        browser.see("[data-card=progress] .badge", "failed")
        go("#/deploy?stack=edited", "deploy")
        reload()
        assert text() == changed
        press("Discard draft")
        press("Discard")
        wait("the stored file", lambda: text() == STACK)

        write(STACK + "# mine\n")
        ctl("stack", "deploy", "--detach", "--resolve-image=never", "-c", str(file), "edited")
    reload()
    press("Review the plan")
    browser.see("dialog h2", "edited has changed since you began")
    press("Back to the editor")
    ctl("stack", "rm", "edited")


def check_without_library() -> None:
    script = "Object.defineProperty(globalThis, 'CodeMirror', {get() {}, set() {}})"
    check_page()
    added = browser.devtools("Page.addScriptToEvaluateOnNewDocument", source=script)
    start()
    reload()
    browser.fill(".code-editor textarea", "a: 1")
    assert text() == "a: 1" and not browser.texts(".CodeMirror")
    browser.devtools("Page.removeScriptToEvaluateOnNewDocument", **added)
    browser.click("[data-action=sign-out]")
    browser.command("/refresh", {})


def check_editor() -> None:
    editing = [check_loading, check_typing, check_long_file, check_templates]
    drafts = [check_draft, check_password_in_file, check_end_of_sign_in, check_deployments]
    for check in [*editing, *drafts, check_without_library]:
        check()
        check_page()
    sign_in("admin")
