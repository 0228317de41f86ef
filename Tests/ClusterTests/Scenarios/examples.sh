# The comparison of the manual's examples accepts what varies, and nothing else.
# shellcheck shell=bash
set -euo pipefail
cd "$(dirname "$0")/lib"
python3 -B - <<'PYTHON'
from examples import difference, script

shown = ["ID  NODE  REPLICAS  STATE", "1hzhdj8j4a29  node1  3/3  healthy 5 seconds ago"]
assert not difference(shown, ["abcdefghijkl node3 3/3 healthy about a minute ago", shown[0]])
for old, new in ("3/3", "0/3"), ("healthy", "down"), ("ago", "ago more"), ("1hzhdj8j4a29", ""):
    assert difference(shown, [shown[0], shown[1].replace(old, new)]), new
assert difference(shown, shown[:1]) and difference(shown + shown, shown)
assert difference(shown, [*shown, "Warning"]) and not difference([*shown, "…"], [*shown, "Warning"])
assert difference(["…", "done"], ["failed"]) and not difference(["took … long"], ["took very long"])
assert difference(["7 rows"], ["8 rows"]) and not difference(["7 rows"], ["8 rows"], numbers_vary=True)

page = ["<!-- not run: why -->", "```sh", "skipped", "```", "```console", "node2$ false # exits with 1", "```"]
assert list(script(page)) == ["run_example 0 6 node2 1 once 'false # exits with 1'"]
PYTHON
