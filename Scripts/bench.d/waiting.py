"""The benchmarks' wait for a condition."""

import sys
import time
from collections.abc import Callable
from typing import TypeVar

Value = TypeVar("Value")


def wait_for(what: str, find: Callable[[], Value], seconds: float = 300, pause: float = 0.02) -> Value:
    """Returns the first true result of `find`, or ends the program."""
    deadline = time.monotonic() + seconds
    while not (found := find()):
        if time.monotonic() > deadline:
            sys.exit(f"timed out after {seconds} s waiting for {what}")
        time.sleep(pause)
    return found
