"""Drives headless Chromium through chromedriver (W3C WebDriver), for the dashboard's benchmark and tests."""

import http.client
import json
import os
import re
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

FLAGS = [
    "--headless",
    # Chromium's sandbox refuses to run as root, which the test cluster needs.
    "--no-sandbox",
    "--disable-gpu",
    "--disable-dev-shm-usage",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-extensions",
    "--no-proxy-server",
    # No host name resolves, so the browser reaches only the addresses that it is given.
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE 198.18.0.*",
    "--window-size=1280,900",
]
ELEMENT = "element-6066-11e4-a52e-4f735466cecf"
# The errors of an element that the page has not drawn yet, or has just replaced.
TRANSIENT = {"no such element", "stale element reference", "element click intercepted", "element not interactable"}
ENTER, TAB, ESCAPE, SHIFT, CONTROL = "\ue007", "\ue004", "\ue00c", "\ue008", "\ue009"
TIMEOUT_SECONDS = 90


class DriverError(Exception):
    def __init__(self, code: str, message: str) -> None:
        super().__init__(message)
        self.code = code


def wait(what: str, check: Callable[[], Any]) -> Any:
    """Returns the first true result of `check`."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while True:
        try:
            result = check()
        except DriverError as error:
            if error.code not in TRANSIENT:
                raise
            result = None
        if result:
            return result
        if time.monotonic() > deadline:
            raise TimeoutError(f"{what}: not within {TIMEOUT_SECONDS} s")
        time.sleep(0.1)


class Chromium:
    """One browser with an empty profile, as a context manager. It accepts self-signed certificates."""

    def __enter__(self) -> "Chromium":
        self._directory = tempfile.TemporaryDirectory(prefix="chromium-", ignore_cleanup_errors=True)
        home = self._directory.name
        log = Path(home, "driver.log")
        with log.open("w") as output:
            self._driver = subprocess.Popen(
                ["chromedriver", "--port=0"],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                env={**os.environ, "HOME": home, "TMPDIR": home},
                start_new_session=True,
            )
        try:
            started = wait("chromedriver's port", lambda: re.search(r"successfully on port (\d+)", log.read_text()))
            self._port, self._session = int(started[1]), ""
            capabilities = {
                "acceptInsecureCerts": True,
                "goog:chromeOptions": {"args": FLAGS},
                "goog:loggingPrefs": {"browser": "ALL"},
                "timeouts": {"script": TIMEOUT_SECONDS * 1000, "pageLoad": TIMEOUT_SECONDS * 1000},
            }
            self._session = "/" + self.command("", {"capabilities": {"alwaysMatch": capabilities}})["sessionId"]
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        os.killpg(self._driver.pid, signal.SIGKILL)
        self._driver.wait()
        self._directory.cleanup()

    def command(self, path: str, body: dict[str, Any] | None = None) -> Any:
        """Sends one command of the session: a POST with a body, and a GET without."""
        connection = http.client.HTTPConnection("127.0.0.1", self._port, timeout=TIMEOUT_SECONDS + 30)
        try:
            method, text = ("GET", None) if body is None else ("POST", json.dumps(body))
            connection.request(method, f"/session{self._session}{path}", text)
            response = connection.getresponse()
            value = json.load(response)["value"]
        finally:
            connection.close()
        if response.status != 200:
            raise DriverError(value["error"], value["message"])
        return value

    def devtools(self, name: str, **parameters: Any) -> Any:
        return self.command("/goog/cdp/execute", {"cmd": name, "params": parameters})

    def open(self, url: str) -> None:
        self.command("/url", {"url": url})

    def run(self, script: str, *arguments: Any) -> Any:
        """Runs the body of an async function in the page."""
        return self.command("/execute/sync", {"script": f"return (async () => {{{script}}})()", "args": arguments})

    def texts(self, selector: str) -> list[str]:
        return self.run("return [...document.querySelectorAll(arguments[0])].map(each => each.textContent)", selector)

    def see(self, selector: str, text: str = "") -> None:
        """Waits for an element that contains the text."""
        wait(f"{selector} with {text!r}", lambda: any(text in each for each in self.texts(selector)))

    def see_none(self, selector: str) -> None:
        wait(f"no {selector}", lambda: not self.texts(selector))

    def click(self, selector: str) -> None:
        def attempt() -> bool:
            element = self.command("/element", {"using": "css selector", "value": selector})[ELEMENT]
            self.command(f"/element/{element}/click", {})
            return True

        wait(f"a click on {selector}", attempt)

    def type(self, keys: str, holding: str = "") -> None:
        """Presses the keys in the element that has the focus."""
        steps = [("keyDown", key) for key in holding]
        steps += [(kind, key) for key in keys for kind in ("keyDown", "keyUp")]
        steps += [("keyUp", key) for key in holding]
        actions = [{"type": kind, "value": key} for kind, key in steps]
        self.command("/actions", {"actions": [{"type": "key", "id": "keyboard", "actions": actions}]})

    def insert(self, text: str) -> None:
        """Enters text as an input method does, which is much faster than its keys. A final ENTER is pressed."""
        self.devtools("Input.insertText", text=text.removesuffix(ENTER))
        if text.endswith(ENTER):
            self.type(ENTER)

    def fill(self, selector: str, text: str) -> None:
        """Replaces the text of a field."""
        self.click(selector)
        self.type("a", holding=CONTROL)
        self.insert(text)

    def console(self) -> list[dict[str, Any]]:
        """The console's messages since the last call."""
        return self.command("/se/log", {"type": "browser"})
