#!/usr/bin/env python3
"""Builds the Dockerfiles of the *.cases files (see corpus.py), and compares the images with BuildKit's.

Run it as root on the outside host of a test cluster, where the nodes can reach its server for ADD:
    Scripts/cluster client Tests/ClusterTests/Dockerfiles/run.py "$(Scripts/cluster sock 1)" [NAME...]
"""
import argparse
import difflib
import fnmatch
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
import uuid

sys.dont_write_bytecode = True
from corpus import Case, read_cases  # noqa: E402
from describe import Image  # noqa: E402
from server import serve  # noqa: E402

BUILD_SECONDS_MAX = 180
# The cases' secrets contain this text.
SECRET = "must-not-leak"
# A refusal names the line as `Dockerfile:3` or `line 3`.
LINE = re.compile(r"(?:Dockerfile:|\bline )(\d+)")


class Engine:
    def __init__(self, options: argparse.Namespace, folder: pathlib.Path):
        self.options, self.folder = options, folder
        self.tag = f"corpus-{os.getpid()}"
        self.base = Image(self.request("GET", "/images/busybox:latest/get"))
        self.name = "docker-" + ".".join(json.loads(self.request("GET", "/version"))["Version"].split(".")[:2])

    def request(self, method: str, path: str) -> bytes:
        socket = self.options.host.removeprefix("unix://")
        curl = ["curl", "-sS", "--fail-with-body", "-m", "60", "--noproxy", "*", "--unix-socket", socket]
        result = subprocess.run([*curl, "-X", method, "http://engine" + path], capture_output=True)
        if result.returncode:
            raise OSError(f"{method} {path}: {(result.stderr + result.stdout[:500]).decode(errors='replace')}")
        return result.stdout

    def expand(self, text: str, unique: str) -> str:
        if "@SERVER@" in text:
            text = text.replace("@SERVER@", serve(self.options.address, str(self.folder / "www")))
        if self.options.docker:
            # BuildKit would pull this frontend from a registry. Its own stands in.
            text = re.sub(r"^# syntax=docker/dockerfile:1$", "#", text, flags=re.M)
        return text.replace("@UNIQUE@", unique)

    def build(self, flags: str) -> tuple[bool, str]:
        client = [self.options.docker or self.options.swarmctl, "--host", self.options.host, "build"]
        progress = ["--progress", "plain"] if self.options.docker else []
        result = subprocess.run(
            [*client, *progress, "-t", self.tag, *shlex.split(flags), "."], cwd=self.folder / "context",
            env=os.environ | {"DOCKER_BUILDKIT": "1", "FROM_CLIENT": "the client's"}, timeout=BUILD_SECONDS_MAX,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace")
        return result.returncode == 0, result.stdout

    def run(self, case: Case) -> tuple[str, str]:
        """The description of the result, and the build's output."""
        context, unique = self.folder / "context", uuid.uuid4().hex
        shutil.rmtree(self.folder)
        context.mkdir(parents=True)
        for name, text in case.files:
            (context / name).parent.mkdir(parents=True, exist_ok=True)
            (context / name).write_text(self.expand(text, unique))
        subprocess.run(["bash", "-ec", case.text("setup")], cwd=context, check=True)
        flags = case.headers.get("flags", "")
        is_built, output = self.build("--no-cache " + self.expand(flags, unique))
        if is_built and case.text("change"):
            subprocess.run(["bash", "-ec", case.text("change")], cwd=context, check=True)
            is_built, output = self.build(self.expand(case.headers.get("flags-again", flags), unique))
        if not is_built:
            # A crash of the engine is no refusal.
            self.request("GET", "/_ping")
            # Docker quotes the Dockerfile below a line of this form, after warnings that name other lines.
            lines = re.findall(r"^Dockerfile:(\d+)$", output, re.M)[-1:] or LINE.findall(last_lines(output, 3))
            return (f"refused at line {lines[0]}\n" if lines else "refused\n"), output
        image = Image(self.request("GET", f"/images/{self.tag}/get"))
        self.request("DELETE", f"/images/{self.tag}")
        leaks = SECRET in output or any(SECRET.encode() in content for content in image.contents)
        return image.describe(self.base) + ("a secret is in a layer, the history or the output\n" * leaks), output


def last_lines(text: str, count: int) -> str:
    return "".join(text.splitlines(keepends=True)[-count:])


def agrees(case: Case, actual: str, output: str, engine: Engine) -> bool:
    expected, is_refused = case.text("expected"), actual.startswith("refused")
    if engine.name == "docker-20.10" and engine.options.docker:
        # It names few lines, refuses what it does not know yet, and leaves mount points in the image.
        if is_refused:
            return expected.startswith("refused") and not re.search("Unknown flag|unknown instruction", output)
        if "--mount" in case.text("Dockerfile"):
            lines = actual.splitlines(keepends=True)
            actual = "".join(line for line in lines if not line.endswith(" d 755 0:0\n") or f"\n{line}" in expected)
    if "lenient" in case.headers and not engine.options.docker:
        return not is_refused
    if "differs" in case.headers and not engine.options.docker:
        changes = [line for line in difflib.ndiff(expected.splitlines(), actual.splitlines()) if line[0] in "+-"]
        return sorted(changes) == sorted(case.text("instead").splitlines()) and "Warning: " in output
    may_refuse = expected == "refused\n" or ("may-refuse" in case.headers and not engine.options.docker)
    return expected == actual or (is_refused and may_refuse)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    binaries = os.environ.get("SWARM_BIN") or pathlib.Path(__file__).resolve().parents[3] / ".build/debug"
    parser.add_argument("host", help="the engine's socket, unix:///...")
    parser.add_argument("names", nargs="*", help="cases or files without .cases; wildcards work (default: all)")
    parser.add_argument("--swarmctl", default=os.path.abspath(f"{binaries}/swarmctl"), help="default: in $SWARM_BIN")
    parser.add_argument("--docker", metavar="CLIENT", help="build with this docker client and BuildKit")
    parser.add_argument("--address", default="198.18.0.200", help="of this host, as the engine reaches it")
    parser.add_argument("--quick", action="store_true", help="only the short subset")
    parser.add_argument("--oracle", help="only the cases that this engine confirms, such as docker-20.10")
    parser.add_argument("--verbose", action="store_true", help="print every case's time, output and result")
    parser.add_argument("--record", action="store_true", help="make Docker's results the expected ones")
    parser.add_argument("--confirm", action="store_true", help="name this Docker as an oracle where it agrees")
    options = parser.parse_intermixed_args()
    if (options.record or options.confirm) and not options.docker:
        parser.error("--record and --confirm need --docker")
    return options


def select(options: argparse.Namespace) -> list[Case]:
    def matches(case: Case, pattern: str) -> bool:
        return fnmatch.fnmatch(case.name, pattern) or case.path.stem == pattern

    cases = read_cases()
    for pattern in options.names:
        if not any(matches(case, pattern) for case in cases):
            sys.exit(f"no case matches {pattern}")
    return [
        case for case in cases
        if any(matches(case, pattern) for pattern in options.names or ["*"])
        and (not options.quick or "quick" in case.headers)
        and (not options.oracle or options.oracle in case.oracles)
        and not (options.docker and case.oracles == ["source"] and not options.names)]


def check(engine: Engine, case: Case, options: argparse.Namespace) -> bool:
    start, expected = time.monotonic(), case.text("expected")
    try:
        actual, output = engine.run(case)
    except (OSError, subprocess.SubprocessError) as error:
        print(f"FAILED {case.name}: {error}")
        return False
    if options.verbose:
        print(f"=== {case.name} ({time.monotonic() - start:.1f} s)\n{output}--- result\n{actual}")
    is_same = agrees(case, actual, output, engine)
    others = [name for name in case.oracles if name != engine.name]
    if options.record:
        case.save([engine.name] + (others if expected == actual and others != ["source"] else []), actual)
    elif options.confirm:
        case.save(others + [engine.name] * is_same, expected)
    elif not is_same:
        print(f"FAILED {case.name} in {case.path.name} (-: {', '.join(case.oracles)}; +: this engine)")
        if actual.startswith("refused"):
            expected = expected if expected.startswith("refused") else "an image\n"
            actual += last_lines(output, 6)
        difference = difflib.unified_diff(expected.splitlines(), actual.splitlines(), n=1, lineterm="")
        print(*list(difference)[2:], sep="\n")
        return False
    return True


def main() -> int:
    options = parse_options()
    cases, start = select(options), time.monotonic()
    os.umask(0o022)
    sys.stdout.reconfigure(line_buffering=True)
    with tempfile.TemporaryDirectory(prefix="dockerfiles-") as folder:
        engine = Engine(options, pathlib.Path(folder))
        cases = [case for case in cases if not (options.docker and engine.name in case.headers.get("skip", ""))]
        failed = [case.name for case in cases if not check(engine, case, options)]
    print(f"{len(cases) - len(failed)} of {len(cases)} Dockerfiles are right ({time.monotonic() - start:.0f} s)")
    if failed:
        print("wrong:", *failed)
    return 1 if failed or not cases else 0


if __name__ == "__main__":
    sys.exit(main())
