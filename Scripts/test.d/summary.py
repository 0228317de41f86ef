"""summary.py [--no-skips] prints what a run has cost and what it has left out. With the flag, a skip gives status 1."""

import sys
from collections import defaultdict

import records

COSTLIEST: int = 10
# For each reason. Beyond that, only the tests' targets are named.
MAX_NAMES: int = 20


def seconds_by_name(kind: records.Kind) -> list[tuple[str, float]]:
    totals: dict[str, float] = defaultdict(float)
    for name, seconds in records.read(kind):
        totals[name] += float(seconds)
    return sorted(totals.items(), key=lambda total: -total[1])


def print_costs() -> None:
    groups = seconds_by_name("group")
    shares = ", ".join(f"{name} {seconds:.0f} s" for name, seconds in groups)
    print(f"CPU time without the build: {sum(seconds for _, seconds in groups):.0f} s ({shares}). The costliest tests:")
    for name, seconds in seconds_by_name("test")[:COSTLIEST]:
        print(f"{seconds:8.1f} s  {name}")


def print_omissions(kind: records.Kind, title: str) -> None:
    names_by_reason: dict[str, list[str]] = defaultdict(list)
    for name, reason in dict.fromkeys(records.read(kind)):
        names_by_reason[reason].append(name)
    for reason, names in names_by_reason.items():
        print(f"{title} ({reason}): {len(names)}")
        if len(names) > MAX_NAMES:
            names = [f"in {target}" for target in dict.fromkeys(name.partition(".")[0] for name in names)]
        for name in names:
            print(f"  {name}")


def main() -> None:
    print(f"Tests and scenarios that were started: {len(seconds_by_name('test'))}")
    print_costs()
    print_omissions("not-run", "Not finished")
    print_omissions("skipped", "Skipped")
    if not records.read("skipped"):
        print("Skipped: 0")
    elif "--no-skips" in sys.argv:
        print("error: --no-skips allows no skipped test. Provide what the reasons name.")
        sys.exit(1)


if __name__ == "__main__":
    main()
