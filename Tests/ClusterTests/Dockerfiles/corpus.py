"""Reads and updates the *.cases files.

    === NAME            begins a case. Sections before a file's first case belong to all its cases.
    oracle: A B         the engines that gave the expected result, or `source` if it follows from BuildKit's source
    quick: yes          the case is in the short subset
    may-refuse: WHY     a refusal at any line is right too
    differs: WHY        swarmd builds another image than Docker on purpose, and prints a warning that says so
    lenient: WHY        swarmd builds it although Docker refuses it
    skip: ENGINE WHY    this Docker cannot run the case
    flags: ...          flags of the build
    flags-again: ...    flags of the second build, if they differ
    --- Dockerfile      any other name than those below is a file of the context
    --- setup           a shell script that runs in the context, after its files are written
    --- change          a script that runs after the build. A second build follows, with the layer cache.
    --- instead         where swarmd differs: the lines to remove from (-) and add to (+) the expected ones
    --- expected        the description of the image, or `refused at line N`

In files and flags, @SERVER@ is the URL of a server for the context's sibling ../www, and @UNIQUE@ differs in each run.
"""
import dataclasses
import pathlib
import re

SCRIPTS = ("setup", "change", "instead", "expected")


@dataclasses.dataclass
class Case:
    name: str
    path: pathlib.Path
    headers: dict[str, str]
    sections: list[tuple[str, str]]

    @property
    def oracles(self) -> list[str]:
        return self.headers.get("oracle", "").split()

    @property
    def files(self) -> list[tuple[str, str]]:
        return [(name, text) for name, text in self.sections if name not in SCRIPTS]

    def text(self, section: str) -> str:
        return "".join(text for name, text in self.sections if name == section)

    def save(self, oracles: list[str], expected: str) -> None:
        """Rewrites the case's oracles and its expected result, which is its last section."""
        whole = self.path.read_text()
        found = re.search(rf"^=== {re.escape(self.name)}\n(?:oracle:.*\n)?((?s:.*?))(?=^=== |\Z)", whole, re.M)
        assert found
        body = found[1].split("--- expected\n")[0].rstrip("\n")
        text = f"=== {self.name}\noracle: {' '.join(oracles)}\n{body}\n--- expected\n{expected}\n"
        self.path.write_text((whole[:found.start()] + text + whole[found.end():]).rstrip("\n") + "\n")


def split(marker: str, text: str) -> tuple[str, list[tuple[str, str]]]:
    """The text before the first line with the marker, and each marked name with its text."""
    parts = re.split(rf"^{marker} (\S+)\n", text, flags=re.M)
    return parts[0], [(name, body.rstrip("\n") + "\n") for name, body in zip(parts[1::2], parts[2::2], strict=True)]


def read_cases() -> list[Case]:
    cases = []
    for path in sorted(pathlib.Path(__file__).parent.glob("*.cases")):
        shared, bodies = split("===", path.read_text())
        for name, body in bodies:
            head, sections = split("---", body)
            headers = dict(re.findall(r"^([a-z-]+): *(.*)", head, re.M))
            cases.append(Case(name, path, headers, split("---", shared)[1] + sections))
    return cases
