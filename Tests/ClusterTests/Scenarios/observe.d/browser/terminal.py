"""The terminal, with each version of xterm.js and without it."""

import os
import re
import subprocess
from pathlib import Path

from chromium import CONTROL, ENTER, ESCAPE, SHIFT, TAB, wait
from harness import HERE, MARKUP, SITE, browser, check_page, cluster, go, running_task

# The text is drawn on a canvas. These are the rows that a screen reader gets.
ROWS = ".xterm-accessibility-tree > div"


def rows() -> list[str]:
    return [re.sub(r"^Blank line$", "", row).rstrip() for row in browser.texts(ROWS)]


def see_row(text: str) -> None:
    wait(f"the terminal's row {text!r}", lambda: text in rows())


def enter(command: str, output: str) -> None:
    """Waits for the next prompt too, because the shell echoes early input in the middle of the output."""
    browser.insert(command + ENTER)
    see_row(output)
    see_prompt()


def see_prompt() -> None:
    wait("a prompt", lambda: re.search(r"# *$", "".join(rows())))


def check_shell() -> None:
    browser.command("/window/rect", {"width": 1280, "height": 900})
    go(f"#/tasks/{running_task('shop_web', 1)}", "task")
    browser.click("[data-action=terminal]")
    browser.see("[data-terminal=open]")
    see_prompt()
    enter('echo "slot $SLOT $MARKUP"', f"slot 1 {MARKUP}")
    enter(r"printf '\033[1;32m\346\227\245\303\251\033[0m\n'", "日é")

    size = "return document.querySelector('[data-size]').dataset.size"
    before = browser.run(size)
    enter("stty size", before)
    browser.command("/window/rect", {"width": 1100, "height": 700})
    wait("the terminal's new size", lambda: browser.run(size) != before)
    enter(f'while [ "$(stty size)" = "{before}" ]; do sleep 0.1; done; stty size', browser.run(size))
    browser.insert("sh -c 'echo waiting; exec sleep 999'" + ENTER)
    see_row("waiting")
    browser.type("c", holding=CONTROL)
    see_prompt()

    browser.insert("rm -f /tmp/note; vi /tmp/note" + ENTER)
    see_row("~")
    assert f"slot 1 {MARKUP}" not in rows()
    browser.type("iedited")
    see_row("edited")
    browser.type(ESCAPE)
    browser.see(ROWS, "- /tmp/note [Modified]")
    browser.type(":wq" + ENTER)
    see_row(f"slot 1 {MARKUP}")
    see_prompt()
    enter("tr a-z A-Z </tmp/note", "EDITED")

    browser.run("document.querySelector('.terminal-keys [aria-label=ArrowUp]').click()")
    wait("the last command", lambda: "".join(rows()).endswith("# tr a-z A-Z </tmp/note"))
    browser.run("document.querySelector('.terminal-keys [aria-pressed]').click()")
    browser.insert("u")
    see_prompt()
    check_clipboard()

    enter("seq 100", "100")
    browser.type(TAB, holding=SHIFT)
    assert browser.run("return document.activeElement.dataset.action") == "close"
    browser.click(".terminal-host")
    browser.type("exit 3" + ENTER)
    browser.see(".terminal-ending", "exited with status 3")
    browser.click("[data-action=start]")
    browser.see("[data-terminal=open]")
    see_prompt()
    assert "copied" not in rows()


def check_clipboard() -> None:
    """A double click selects the first word, which Ctrl+C copies and Ctrl+V pastes."""
    enter("clear; echo copied", "copied")
    box = browser.run("return document.querySelector('.xterm-screen').getBoundingClientRect().toJSON()")
    place = {"x": box["x"] + 10, "y": box["y"] + 5, "button": "left", "clickCount": 2}
    for kind in ("mousePressed", "mouseReleased"):
        browser.devtools("Input.dispatchMouseEvent", type=kind, **place)
    browser.type("c", holding=CONTROL)
    browser.type("echo A b/")
    browser.type("v", holding=CONTROL)
    browser.type(ENTER)
    see_row("A b/copied")
    see_prompt()


def check_all() -> None:
    go("#/", "overview")
    failures = browser.run((HERE / "terminal-checks.js").read_text() + "return checkWidget()")
    assert not failures, "\n".join(failures)
    check_shell()


def restart_manager(*mount: str) -> None:
    """Runs the command in the manager's own mount namespace, before it reads the libraries again."""
    holder = Path(os.environ["CLUSTER_DIR"], "n1/holder.pid").read_text().strip()
    check_page()
    browser.open("about:blank")
    cluster("stop", "1", "TERM")
    subprocess.run(["nsenter", "--target", holder, "--mount", *mount], check=True)
    cluster("start", "1")
    browser.open(SITE)
    browser.see("body[data-connection=live][data-view=overview]")


def check_other_systems() -> None:
    modules = "/usr/share/nodejs"
    restart_manager("mount", "--bind", os.environ["DEBIAN13_XTERM"] + modules, modules)
    assert browser.run("return '/xterm/lib/Terminal.js' in (await import('/xterm.js')).default") is False
    check_all()
    restart_manager("mount", "--types", "tmpfs", "tmpfs", modules)
    go(f"#/tasks/{running_task('shop_web', 1)}/terminal", "terminal")
    browser.see(".empty", "needs the package node-xterm")
    go("#/logs?service=shop_web", "logs")
    browser.see(".log-text", "hello from slot 1")
    restart_manager("umount", modules, modules)
