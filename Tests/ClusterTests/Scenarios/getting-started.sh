# Runs the `sh` blocks of "First steps" in "Getting started" line by line, and checks what it says about their results.
# shellcheck shell=bash
export ON_DISK=1
source "$(dirname "$0")/common.sh"
page=$root/Sources/Documentation/getting-started.md
section() { awk '/^## / { selected = ($0 == "## First steps") } selected' "$page"; }
# The lines of the `sh` blocks on standard input, with an empty line after each block.
commands() { awk '/^```/ { if (inside) print ""; inside = ($0 == "```sh"); next } inside'; }

untested=$(grep -vxFf <(section | commands) <(commands <"$root/README.md") || true)
is "commands of the README that the page lacks" "" "$untested"

# This stands in for Scripts/quickstart: a swarm of one node that has the image busybox:latest.
cluster up 1 >/dev/null
cluster add 2
cd "$root"
PATH=$(realpath "$SWARM_BIN"):$PATH
unset SWARM_HOST

node=1 token=''
declare -A outputs
mapfile -t lines < <(section | commands)
for line in "${lines[@]}"; do
  case $line in
    '') node=1; continue ;;
    '# On the second machine'*) node=2; continue ;;
  esac
  expected=0 status=0
  [[ ! $line =~ exits\ with\ status\ ([0-9]+) ]] || expected=${BASH_REMATCH[1]}
  command=${line//192.0.2.11/198.18.0.11}
  command=${command//SWMTKN-1-…/$token}
  echo "node $node: $line"
  output=$(DOCKER_HOST=$(cluster sock $node) cluster run $node timeout 120 bash -c "$command" 2>&1 </dev/null) || status=$?
  [ $status = "$expected" ] || fail "'$line' exited with status $status, not $expected: $output"
  [[ ! $output =~ SWMTKN-1-[a-z0-9-]+ ]] || token=${BASH_REMATCH[0]}
  outputs[$line]=$output
done

# printed COMMAND PATTERN: the page's command that contains COMMAND printed a line that matches PATTERN.
printed() {
  local line
  for line in "${!outputs[@]}"; do
    [[ $line == *"$1"* ]] || continue
    finds -E "$2" <<<"${outputs[$line]}" || fail "'$line' printed nothing like '$2': ${outputs[$line]}"
    return
  done
  fail "the page has no command with '$1'"
}
printed 'service ps' 'web\.3 .* Running'
printed 'curl' '[0-9a-f]{12}$'
printed 'wget' '^[0-9a-f]{12}$'
printed 'stack logs' 'report for january'
printed 'stack diff' 'june'
printed 'swarm join' 'joined a swarm as a worker'
both_ready() { [ "$(ctl node ls --format '{{.Status}}' | grep -c Ready)" = 2 ]; }
eventually 30 "both nodes to be Ready" both_ready
