"""merge.py FRAGMENT... adds each YAML fragment to the file that the comment in its first line names."""

import sys
from pathlib import Path

import yaml


def merged(old, new):
    if not (isinstance(old, dict) and isinstance(new, dict)):
        return new
    return old | {key: merged(old.get(key), value) for key, value in new.items()}


for fragment in sys.argv[1:]:
    text = Path(fragment).read_text()
    target = Path(text.splitlines()[0].removeprefix("# "))
    target.touch()
    target.write_text(yaml.safe_dump(merged(yaml.safe_load(target.read_text()), yaml.safe_load(text)), width=1000))
