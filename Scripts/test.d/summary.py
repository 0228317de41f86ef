"""summary.py [--no-skips] prints what a run has cost and what it has left out. With the flag, a skip gives status 1."""

import sys
from collections import defaultdict

import records

# The summary names at least this many unit tests, and each test and suite that takes this long.
COSTLIEST: int = 10
SLOW_SECONDS: float = 3
# For each reason. Beyond that, only the tests' targets are named.
MAX_NAMES: int = 20


def seconds_by_name(kind: records.Kind) -> list[tuple[str, float]]:
    totals: dict[str, float] = defaultdict(float)
    for name, seconds in records.read(kind):
        totals[name] += float(seconds)
    return sorted(totals.items(), key=lambda total: -total[1])


def print_scenarios() -> None:
    cpu_seconds, parts = dict(seconds_by_name("test")), seconds_by_name("part")
    if scenarios := seconds_by_name("scenario"):
        print(f"The scenarios took {sum(seconds for _, seconds in scenarios):.0f} s in all, several at a time:")
    for name, seconds in scenarios:
        print(f"{seconds:8.0f} s  {name} ({cpu_seconds[name]:.0f} s of CPU time)")
        for part, part_seconds in parts:
            if part.startswith(f"{name} "):
                print(f"{part_seconds:14.0f} s  {part.removeprefix(f'{name} ')}")


def print_unit_tests() -> None:
    scenarios = dict(records.read("scenario"))
    tests = [(name, seconds) for name, seconds in seconds_by_name("test") if name not in scenarios]
    suites: dict[str, float] = defaultdict(float)
    if tests:
        print("The costliest unit tests, in CPU time:")
    for rank, (name, seconds) in enumerate(tests):
        suites[name.partition("/")[0]] += seconds
        if rank < COSTLIEST or seconds >= SLOW_SECONDS:
            print(f"{seconds:8.1f} s  {name}")
    if slow := sorted(((seconds, name) for name, seconds in suites.items() if seconds >= SLOW_SECONDS), reverse=True):
        print("The costliest suites:", *(f"{seconds:8.1f} s  {name}" for seconds, name in slow), sep="\n")


def print_costs() -> None:
    print_scenarios()
    print_unit_tests()
    groups = seconds_by_name("group")
    shares = ", ".join(f"{name} {seconds:.0f} s" for name, seconds in groups)
    print(f"CPU time without the build: {sum(seconds for _, seconds in groups):.0f} s ({shares})")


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
