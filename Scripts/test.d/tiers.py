"""Reads Tests/tiers.txt for Scripts/test.

tiers.py scenarios LOWEST [HIGHEST]   the scenarios of these tiers
tiers.py tests ordinary|optimized LOWEST HIGHEST PATTERN <TESTS   the tests of these tiers that match, for that build
tiers.py skips TIER           a pattern for each row of unit tests in a higher tier
tiers.py tier ROW...          the highest tier of these scenarios
tiers.py higher TIER <TESTS   counts what the higher tiers hold, given the runner's list of tests
tiers.py matches TIER PATTERN <TESTS   says how many tests that match are in a higher tier
"""

import re
import sys
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

TIERS: list[str] = ["first", "all", "release"]
MARKS: list[str] = ["optimized", "again"]
TABLE: Path = Path(__file__).parents[2] / "Tests/tiers.txt"


@dataclass(frozen=True)
class Row:
    name: str
    tier: str
    mark: str

    @property
    def kind(self) -> str:
        if self.name.startswith("Scripts/"):
            return "script"
        return "scenario" if re.fullmatch(r"\S+\.sh(:\S+)?", self.name) else "unit test"

    @property
    def pattern(self) -> str:
        """Matches the IDs of the row's unit tests, which have the form Target.Suite/`name`()."""
        suite, _, test = self.name.partition("/")
        return "^" + re.sub(r"([^\w /`,'-])", r"\\\1", f"{suite}/`{test}`" if test else suite) + "[./(]"

    def is_above(self, tier: str) -> bool:
        return TIERS.index(self.tier) > TIERS.index(tier)

    def is_within(self, lowest: str, highest: str) -> bool:
        return TIERS.index(lowest) <= TIERS.index(self.tier) <= TIERS.index(highest)


class UnitTests:
    """The rows of unit tests, by the IDs of their tests."""

    def __init__(self, rows: list[Row]) -> None:
        units = sorted((row for row in rows if row.kind == "unit test"), key=lambda row: -len(row.name))
        self.rows: list[tuple[re.Pattern[str], Row]] = [(re.compile(row.pattern), row) for row in units]

    def home(self, test: str) -> Row:
        """The narrowest row that has the test. A new target counts as the first tier's until it has a row."""
        rows = (row for pattern, row in self.rows if row.mark != "again" and pattern.match(test))
        return next(rows, Row(test, TIERS[0], ""))

    def is_selected(self, test: str, lowest: str, highest: str) -> bool:
        home = self.home(test)
        repeats = (row for pattern, row in self.rows if row.mark == "again" and pattern.match(test))
        return not home.is_above(highest) and any(row.is_within(lowest, highest) for row in (home, *repeats))


def read() -> list[Row]:
    rows: list[Row] = []
    tier = mark = ""
    for number, line in enumerate(map(str.strip, TABLE.read_text(encoding="utf-8").splitlines()), 1):
        if line.startswith("["):
            tier, _, mark = line.strip("[]").partition(", ")
            if mark and mark not in MARKS:
                sys.exit(f"test: Tests/tiers.txt:{number} has the mark '{mark}'. Use {' or '.join(MARKS)}.")
        elif line and not line.startswith("#"):
            if tier not in TIERS:
                sys.exit(f"test: Tests/tiers.txt:{number} is in no tier. Put it under [first], [all] or [release].")
            rows.append(Row(line, tier, mark))
    return rows


def matching_tests(pattern: str) -> list[str]:
    """Of the runner's list on standard input. Swift accepts patterns that Python does not, and those match none."""
    tests = sys.stdin.read().splitlines()
    try:
        return list(filter(re.compile(pattern).search, tests))
    except re.error:
        return []


def print_higher(rows: list[Row], tier: str, tests: list[str]) -> None:
    homes = Counter(home.tier for home in map(UnitTests(rows).home, tests))
    for higher in TIERS[TIERS.index(tier) + 1 :]:
        counts = Counter(row.kind for row in rows if row.tier == higher)
        counts["unit test"] = homes[higher]
        parts = [f"{count} {kind}{'s' * (count != 1)}" for kind, count in sorted(counts.items()) if count]
        print(f"Left to Scripts/test --{higher}: {', '.join(parts) or 'nothing'}")


def main() -> None:
    rows = read()
    scenarios = {row.name: row for row in rows if row.kind == "scenario"}
    units = UnitTests(rows)
    match sys.argv[1:]:
        case ["scenarios", *tiers] if len(tiers) in (1, 2):
            print(*(name for name, row in scenarios.items() if row.is_within(tiers[0], tiers[-1])))
        case ["tests", "ordinary" | "optimized" as build, lowest, highest, pattern]:
            for test in matching_tests(pattern):
                is_optimized = units.home(test).mark == "optimized"
                if is_optimized == (build == "optimized") and units.is_selected(test, lowest, highest):
                    print(test)
        case ["skips", tier]:
            for row in rows:
                if row.kind == "unit test" and row.is_above(tier) and row.mark != "again":
                    print(row.pattern)
        case ["tier", *names]:
            for name in set(names) - set(scenarios):
                sys.exit(f"test: '{name}' is not a scenario. Name it, or its parts, as Tests/tiers.txt does.")
            print(max((scenarios[name].tier for name in names), key=TIERS.index))
        case ["higher", tier]:
            print_higher(rows, tier, sys.stdin.read().splitlines())
        case ["matches", tier, pattern]:
            counts = Counter(home.tier for home in map(units.home, matching_tests(pattern)) if home.is_above(tier))
            for higher, count in sorted(counts.items()):
                option = "--all" if higher == "all" else f"--only {higher}"
                print(f"Not run: {count} of the tests that match need {option}.")
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()
