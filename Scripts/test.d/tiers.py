"""Reads Tests/tiers.txt for Scripts/test.

tiers.py scenarios TIER       the scenarios of that tier and of the lower ones
tiers.py skips TIER           a pattern for each row of unit tests in a higher tier
tiers.py tier ROW...          the highest tier of these scenarios
tiers.py higher TIER <TESTS   counts what the higher tiers hold, given the runner's list of tests
tiers.py matches TIER PATTERN <TESTS   says how many tests that match are in a higher tier
"""

import contextlib
import re
import sys
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

TIERS: list[str] = ["first", "all", "release"]
TABLE: Path = Path(__file__).parents[2] / "Tests/tiers.txt"


@dataclass(frozen=True)
class Row:
    name: str
    tier: str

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


def read() -> list[Row]:
    rows: list[Row] = []
    tier = ""
    for number, line in enumerate(map(str.strip, TABLE.read_text(encoding="utf-8").splitlines()), 1):
        if line.startswith("["):
            tier = line.strip("[]")
        elif line and not line.startswith("#"):
            if tier not in TIERS:
                sys.exit(f"test: Tests/tiers.txt:{number} is in no tier. Put it under [first], [all] or [release].")
            rows.append(Row(line, tier))
    return rows


def print_higher(rows: list[Row], tier: str, tests: list[str]) -> None:
    for higher in TIERS[TIERS.index(tier) + 1 :]:
        held = [row for row in rows if row.tier == higher]
        counts = Counter(row.kind for row in held)
        patterns = [re.compile(row.pattern) for row in held if row.kind == "unit test"]
        counts["unit test"] = sum(any(pattern.search(test) for pattern in patterns) for test in tests)
        parts = [f"{count} {kind}{'s' * (count != 1)}" for kind, count in sorted(counts.items()) if count]
        print(f"Left to Scripts/test --{higher}: {', '.join(parts) or 'nothing'}")


def main() -> None:
    rows = read()
    scenarios = {row.name: row for row in rows if row.kind == "scenario"}
    match sys.argv[1:]:
        case ["scenarios", tier]:
            print(*(name for name, row in scenarios.items() if not row.is_above(tier)))
        case ["skips", tier]:
            for row in rows:
                if row.kind == "unit test" and row.is_above(tier):
                    print(row.pattern)
        case ["tier", *names]:
            for name in set(names) - set(scenarios):
                sys.exit(f"test: '{name}' is not a scenario. Name it, or its parts, as Tests/tiers.txt does.")
            print(max((scenarios[name].tier for name in names), key=TIERS.index))
        case ["higher", tier]:
            print_higher(rows, tier, sys.stdin.read().splitlines())
        case ["matches", tier, pattern]:
            higher = [row.pattern for row in rows if row.kind == "unit test" and row.is_above(tier)]
            # Swift accepts patterns that Python does not.
            with contextlib.suppress(re.error):
                matches = [test for test in sys.stdin.read().splitlines() if re.search(pattern, test)]
                if count := sum(any(re.search(row, test) for row in higher) for test in matches):
                    print(f"Not run: {count} of the tests that match need --all.")
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()
