"""How soon an idle swarm replaces a leader that hangs while its machine still answers."""

import os
import signal
import time

from alarms import Alarms, elections
from ground import Ground, wait_for
from report import Report
from wide_service import STALL_SECONDS, find_leader

BASELINE_NODES = 5
# Nodes remember delays for 30 s, and the joins or an earlier freeze may have caused some.
REST_SECONDS = 32


def freeze(report: Report, ground: Ground, alarms: Alarms) -> float:
    """Returns the seconds from SIGSTOP until a new leader."""
    time.sleep(REST_SECONDS)
    leader = find_leader(ground)
    pid, since = ground.pid_of(leader), time.time()
    os.kill(pid, signal.SIGSTOP)
    try:
        later = wait_for(STALL_SECONDS, "a leader", lambda: [t for t in elections(ground).values() if t > since], 0.2)
    finally:
        os.kill(pid, signal.SIGCONT)
    seconds: float = min(later) - since
    report.value(f"freeze: until a new leader of {len(ground.alive)} idle nodes", seconds)
    ground.settled()
    alarms.check(report, "freeze", expected_elections=1, excused=leader)
    return seconds
