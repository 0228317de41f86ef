"""The file that $TEST_RECORDS names, from which summary.py reports. ClusterTests.swift adds to it too.

Each line has a kind, a name and a value, with tabs between them:
  test, group       CPU seconds
  scenario, part    elapsed seconds. A part's name is "SCENARIO PART".
  skipped, not-run  the reason
"""

import os
from pathlib import Path
from typing import Literal

Kind = Literal["test", "group", "scenario", "part", "skipped", "not-run"]


def add(kind: Kind, name: str, value: str) -> None:
    with open(os.environ["TEST_RECORDS"], "a", encoding="utf-8") as file:
        file.write("\t".join(" ".join(field.split()) for field in (kind, name, value)) + "\n")


def read(kind: Kind) -> list[tuple[str, str]]:
    lines = Path(os.environ["TEST_RECORDS"]).read_text(encoding="utf-8", errors="replace").splitlines()
    fields = [line.removeprefix(f"{kind}\t").partition("\t") for line in lines if line.startswith(f"{kind}\t")]
    return [(name, value) for name, _, value in fields]
