"""Reads the examples of a page of the manual, and compares their output with that of a real run.

"Examples in the manual" in internals/contributing.md describes the notation. examples.sh runs the steps.
"""

import re
import shlex
import sys
from dataclasses import dataclass
from pathlib import Path

PROMPT = re.compile(r"(node\d|laptop|)\$ (.*)")
FILE_NAME = re.compile(r"# ([\w./-]*(?:\.\w+|Dockerfile))")
NOTE = re.compile(r"<!-- (test|file|not run|run by|retry|numbers vary)(?:: (.+))? -->")
QUERY = re.compile(
    r"^(curl|dig) |^(swarmctl|docker)( \w+){0,2} (ls|ps|status|inspect|explain|doctor|logs|history|services|runs)\b"
)
# The test bed reaches no registry.
NO_REGISTRY = re.compile(
    r"^Warning: no digest is recorded for [^\n]*\n|^image \S+ could not be accessed on a .*?versions of the image\.\n+",
    re.M | re.S,
)
# What differs from run to run. Counts, ports, states and names do not.
VARYING = {
    "TIME": r"\d{4}-\d\d-\d\d([T ]\d\d:\d\d(:[\d.]+)?(Z| ?[+-]\d\d:?\d\d)?( UTC)?)?|\b\d\d:\d\d:\d\d(\.\d+)?",
    "ID": r"(?<![a-zA-Z\d])([a-z\d]{25,}|(?=[a-z]*\d)[a-z\d]{12}|[a-f\d]{8})(?![a-zA-Z\d])",
    "ADDRESS": r"\b(10|172|192)(\.\d+){3}\b",
    "DURATION": r"\b(\d+|[Aa]bout an?|[Ll]ess than a) (second|minute|hour|day|week)s?\b|\b(\d[\d.]* ?(ms|µs|s|m|h))+\b",
    "SIZE": r"\b\d[\d.]* ?([kKMGT]i?B|B|bytes)\b",
    "VERSION": r"\b\d\.\d+\.\d+$",
    "NODE": r"\bnode\d\b",
}
# A short ID may have no digit, and then looks like a word.
PATTERNS = {"<ID>": "(<ID>|[a-z]{12})", "…": ".*"}


@dataclass
class Command:
    machine: str
    text: str
    # The lines of the page that show its output. An `sh` block shows none.
    shown: slice | None
    notes: dict


def commands(lines, start, end, language, notes):
    while start < end:
        prompt = PROMPT.fullmatch(lines[start] if language == "console" else "$ " + lines[start])
        if not prompt:
            sys.exit(f"FAILED: line {start + 1} begins a console block without a prompt")
        number, text = start + 1, prompt[2]
        start += 1
        while text.endswith(("\\", "|")):
            text += "\n" + lines[start]
            start += 1
        first = start
        while language == "console" and start < end and not PROMPT.fullmatch(lines[start]):
            start += 1
        if text and not text.startswith("#"):
            shown = slice(first, start) if language == "console" else None
            yield number, Command(prompt[1] or "node1", text, shown, notes)


def steps(lines):
    """Yields each line number with its Command, or with a line of bash for the test bed."""
    notes, index = {}, 0
    while index < len(lines):
        line = lines[index]
        index += 1
        if note := NOTE.fullmatch(line):
            notes[note[1]] = note[2]
            if note[1] == "test":
                yield index, note[2]
        elif re.match(r"\s*<!--|\s+```(sh|console)", line):
            sys.exit(f"FAILED: line {index} is an unknown note or an indented example: {line}")
        elif line.startswith("```"):
            end = lines.index("```", index)
            name = notes.get("file") or (FILE_NAME.fullmatch(lines[index]) or [None, None])[1]
            if notes.get("not run") or notes.get("run by"):
                pass
            elif name:
                yield index, shlex.join(["write_example", name, "\n".join(lines[index:end])])
            elif line[3:] in ("sh", "console"):
                yield from commands(lines, index, end, line[3:], notes)
            notes, index = {}, end + 1


def shape(line, numbers_vary):
    for name, pattern in VARYING.items():
        line = re.sub(pattern, f"<{name}>", line)
    # `node ls` marks the node that was asked, which may or may not lead.
    line = line.replace("<ID> *", "<ID>")
    return " ".join((re.sub(r"\d+([.,]\d+)*", "<N>", line) if numbers_vary else line).split())


def difference(shown, printed, numbers_vary=False):
    """None if each shown line has a printed one of its shape, in any order. Others need a line with only `…`."""
    rest = [shape(line, numbers_vary) for line in printed if line.strip()]
    wanted = [line.strip() for line in shown if line.strip()]
    for line in sorted((line for line in wanted if line != "…"), key=lambda line: ("…" in line, -len(line))):
        # The cut may be inside an ID or a time.
        parts = re.split("(<ID>|…)", re.sub(r" ?(<\w+>)?… ?", "…", shape(line, numbers_vary)))
        pattern = "".join(PATTERNS.get(part, re.escape(part)) for part in parts)
        found = next((other for other in rest if re.fullmatch(pattern, other)), None)
        if found is None:
            return f"it printed no line like: {line}"
        rest.remove(found)
    return f"the page lacks: {rest[0]}" if rest and "…" not in wanted else None


def script(lines):
    count = 0
    for number, step in steps(lines):
        if isinstance(step, Command):
            status = re.search(r"#.*exits with (\d+)", step.text)
            tries = "retry" if "retry" in step.notes or QUERY.search(step.text) else "once"
            words = ["run_example", str(count), str(number), step.machine, status[1] if status else "0", tries]
            step = shlex.join([*words, step.text])
            count += 1
        yield step
    if not count:
        sys.exit("FAILED: the page has no example to run")


def main(action, path, count=None):
    lines = Path(path).read_text().split("\n")
    if action == "script":
        return print("\n".join(script(lines)))
    command = [step for _, step in steps(lines) if isinstance(step, Command)][int(count)]
    printed = [line.rstrip() for line in NO_REGISTRY.sub("", sys.stdin.read()).strip("\n").splitlines()]
    if command.shown is None:
        return None
    if action == "compare":
        return difference(lines[command.shown], printed, "numbers vary" in command.notes)
    lines[command.shown] = printed
    Path(path).write_text("\n".join(lines))
    return None


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
