"""growth.py SOCKET PID [ROW...]: the daemon's CPU and memory for the rows of growth.txt. See growth.sh."""

import sys
import time
import urllib.request
from pathlib import Path
from typing import Any

from growth_table import ROWS, STACK, Client, RefusedError, Row, load, plan, wait_for

MIB = 1 << 20
PATH, PID = sys.argv[1], int(sys.argv[2])
READS = ("/services?status=1", "/tasks", "/swarmd/mounts", "/swarmd/volumes", f"/swarmd/explain/{STACK}")


def memory(name: str) -> int:
    status = Path(f"/proc/{PID}/status").read_text()
    return int(status.partition(name + ":")[2].split()[0]) << 10


def cpu() -> float:
    """Linux derives the ID of a process's CPU clock from its own."""
    return time.clock_gettime(~PID << 3 | 2)


class Meter(Client):
    """Keeps the request whose memory came closest to its allowance."""

    worst = (0.0, 0, "")

    def call(self, method: str, target: str, body: str = "") -> Any:
        Path(f"/proc/{PID}/clear_refs").write_text("5")
        before = memory("VmRSS")
        answer = super().call(method, target, body)
        growth = memory("VmHWM") - before
        self.worst = max(self.worst, (growth / (16 * MIB + 8 * len(body)), growth, f"{method} {target[:30]}"))
        return answer


def is_at_rest(task: dict[str, Any]) -> bool:
    status = task["Status"]
    return status["State"] in ("running", "complete", "failed", "rejected") or bool(status.get("Err"))


def measure(client: Meter, admin: Client, row: Row, size: int) -> tuple[float, bool]:
    """The CPU seconds, and whether both rehearsals were complete."""
    began = cpu()
    is_complete = plan(client, row, size, 0)
    with load(client, row, size):
        if "idle" not in row.flags:
            wait_for("the task", lambda: any(map(is_at_rest, admin.call("GET", "/tasks"))))
        for target in READS:
            client.call("GET", target)
        is_complete &= plan(client, row, size, 1)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open("http://127.0.0.1:9323/metrics") as page:
            page.read()
        seconds = cpu() - began
    wait_for("the end of the tasks", lambda: not admin.call("GET", "/containers/json?all=1"))
    admin.call("POST", '/volumes/prune?filters={"all":["true"]}')
    return seconds, is_complete


def main() -> int:
    admin = Client(PATH)
    token = admin.post("/swarmd/tokens", {"Name": "growth", "Role": "deployer", "Stacks": [STACK]})["Token"]
    rows = [row for row in ROWS if row.name in sys.argv[3:] or len(sys.argv) == 3]
    # The first requests load the program's pages.
    measure(Meter(PATH, token), admin, ROWS[0], 1)
    print(f"{'row':26} {'usual':>5} {'limit':>6} {'CPU ms':>7} {'x10':>7} {'limit':>7} {'ratio':>5} {'MiB':>5}")
    failures = 0
    for row in rows:
        client = Meter(PATH, "" if "admin" in row.flags else token)
        try:
            runs = [measure(client, admin, row, size) for size in (row.usual, 10 * row.usual, row.limit)]
        except RefusedError as error:
            print(f"{row.name:26} FAILED: {error}", flush=True)
            failures += 1
            continue
        usual, tenfold, limit = (1000 * seconds for seconds, _ in runs)
        # The step to the limit counts as if it were tenfold too.
        ratio = max(tenfold / usual, limit / tenfold * min(1, 100 * row.usual / row.limit))
        share, growth, request = client.worst
        faults = ["FAILED: CPU"] * (ratio > 15) + [f"FAILED: memory of {request}"] * (share > 1)
        notes = ["a rehearsal reached its time limit"] * (not all(is_complete for _, is_complete in runs))
        failures += bool(faults)
        figures = f"{usual:7.0f} {tenfold:7.0f} {limit:7.0f} {ratio:5.1f} {growth / MIB:5.1f}"
        print(f"{row.name:26} {row.usual:5} {row.limit:6} {figures}", *faults, *notes, flush=True)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
