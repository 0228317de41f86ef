"""The browser and the cluster that the dashboard's tests share."""

import functools
import re
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from chromium import Chromium, wait

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[4]
SITE = "https://198.18.0.11:9000"
# If any of it became markup, the page would have an element of the class "injected".
MARKUP = """<img class="injected" src=x onerror='alert(1)'>&amp;"""
browser = Chromium()


def cluster(*arguments):
    result = subprocess.run([ROOT / "Scripts/cluster", *arguments], capture_output=True, text=True, timeout=90)
    assert result.returncode == 0, f"{arguments}: {result.stderr}"
    return result.stdout.strip()


def ctl(*arguments):
    return cluster("ctl", "1", *arguments)


def running_task(service, slot):
    def find():
        listed = ctl("service", "ps", "--no-trunc", "--format={{.ID}} {{.Name}} {{.CurrentState}}", service)
        return re.search(rf"^(\w+) {service}\.{slot}\S* Running", listed, re.MULTILINE)

    return wait(f"{service}.{slot} runs", find)[1]


@functools.cache
def token(role, *flags):
    return ctl("token", "create", "--quiet", "--expires=1h", "--role", role, *flags, f"browser-{role}")


def sign_in(role, *flags):
    link = f"{SITE}/#token={token(role, *flags)}"
    browser.open(link)
    browser.see(".caller", f"browser-{role}")
    browser.see("body[data-connection=live][data-view=overview]")


def go(address, view):
    if browser.run("return location.hash") != address:
        browser.run("document.querySelector('main > *').dataset.left = ''; location.hash = arguments[0]", address)
    browser.see(f"body[data-view={view}] main > :not([data-left])")


def confirm(command):
    """Confirms the dialog, which must show these arguments of swarmctl."""
    browser.see("dialog[open] .equivalent", f"swarmctl {command}")
    browser.click("dialog[open]:last-of-type [data-action=confirm]")
    browser.see_none("dialog [data-action=confirm]")


def check_page():
    """No user's text became markup, and the console has no script error or policy violation."""
    assert not browser.texts(".injected"), "a user's text became markup"
    # The browser also logs each refused request, and those are checked where they are expected.
    errors = [each for each in browser.console() if each["level"] == "SEVERE" and each.get("source") != "network"]
    assert not errors, errors


def run_steps(names: dict[str, Any], on_failure: Callable[[], object] = lambda: None) -> None:
    """Runs the functions among `names` that begin with step_, in their order."""
    with browser:
        for name, step in [each for each in names.items() if each[0].startswith("step_")]:
            started = time.monotonic()
            try:
                step()
                check_page()
            except Exception:
                on_failure()
                print(f"{name} failed. The page:", browser.run("return document.body.innerText.slice(-2500)"), sep="\n")
                print("The console:", browser.console()[-5:])
                raise
            print(f"{name}: {time.monotonic() - started:.1f} s")
