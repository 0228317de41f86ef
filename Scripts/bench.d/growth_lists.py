"""Fails if a list of a request, or an option that is a list, has no row in growth.txt.

It reads the sources: the types that routes decode, and the stored properties of those types and of the types in them.
"""

import re
import sys
from pathlib import Path

from growth_table import EXEMPT, ROWS

SOURCES = Path(__file__).resolve().parents[2] / "Sources"
# Routes decode these through a generic function or another type.
INDIRECT = ["StackPolicy", "ImagePolicy", "StackUpload"]
DECLARATION = re.compile(r"( *)(?:\w+ )?(?:struct|enum) (\w+)")
PROPERTY = re.compile(r" *(?:package |private |fileprivate )?(?:private\(set\) )?(?:var|let) (\w+): ([^{=]+)(?:=.*)?$")


def properties() -> dict[str, list[tuple[str, str]]]:
    """The names and types of each type's stored properties. A nested type is `Outer.Inner`."""
    found: dict[str, list[tuple[str, str]]] = {}
    for file in SOURCES.glob("**/*.swift"):
        scopes: list[tuple[int, str]] = []
        for line in filter(str.strip, file.read_text().splitlines()):
            depth = len(line) - len(line.lstrip())
            scopes = [scope for scope in scopes if scope[0] < depth or line.strip() == "{"]
            if declared := DECLARATION.match(line):
                outer, name = scopes[-1][1] if scopes else "", declared[2]
                # A large struct keeps its properties in `Fields`.
                scopes.append((depth, outer if name == "Fields" else f"{outer}.{name}".lstrip(".")))
            elif scopes and depth == scopes[-1][0] + 4 and (stored := PROPERTY.match(line)):
                found.setdefault(scopes[-1][1], []).append((stored[1], stored[2]))
    return found


def lists() -> set[str]:
    types = properties()
    routes = [text for file in SOURCES.glob("Server/**/*.swift") if "router.on(" in (text := file.read_text())]
    decoded = {name for text in routes for name in re.findall(r"[dD]ecode\w*\(\s*([\w.]+)\.self", text)}
    queue = sorted(decoded) + INDIRECT
    seen, found = set(EXEMPT), set()
    while queue:
        owner = queue.pop()
        if owner in seen:
            continue
        seen.add(owner)
        for name, written in types.get(owner, []):
            if re.search(r"\[|Set<", written):
                found.add(f"{owner}.{name}")
            queue += [f"{owner}.{w}" if f"{owner}.{w}" in types else w for w in re.findall(r"[\w.]+", written)]
    table = "".join(file.read_text() for file in SOURCES.glob("Base/SwarmModel/**/*.swift"))
    options = re.findall(r'ServiceOption(.*)\(\s*"([\w.-]+)",([^"]*)', table)
    return found | {key for written, key, rest in options if "[" in written or "default: []" in rest}


if __name__ == "__main__":
    present, covered = lists(), {name for row in ROWS for name in row.lists}
    problems = [f"{name} has no row in Scripts/bench.d/growth.txt" for name in sorted(present - covered - EXEMPT)]
    problems += [f"growth.txt names {name}, which is no list of a request" for name in sorted(covered - present)]
    sys.exit("\n".join(problems) or None)
