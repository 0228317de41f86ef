"""How long one test may take."""

import os
import time
from pathlib import Path

LIMIT_SECONDS: float = float(os.environ.get("TEST_DEADLINE", "600"))
# On a machine that is never idle, a test with a low priority gets at most this many times the limit.
MAX_STRETCH: int = 6


def spare_seconds() -> float:
    """The time that the average core has been idle, or has given to processes with a low priority."""
    _, _, nice, _, idle, waiting, *_ = Path("/proc/stat").read_text().split()
    return (int(nice) + int(idle) + int(waiting)) / os.sysconf("SC_CLK_TCK") / (os.cpu_count() or 1)


class Deadline:
    """Tests with a low priority wait while others use the CPU, and that time does not count."""

    def __init__(self) -> None:
        self.start: float = time.monotonic()
        self.spare_at_start: float = spare_seconds()

    def has_passed(self) -> bool:
        elapsed = time.monotonic() - self.start
        if os.nice(0) <= 0:
            return elapsed > LIMIT_SECONDS
        return spare_seconds() - self.spare_at_start > LIMIT_SECONDS or elapsed > MAX_STRETCH * LIMIT_SECONDS
