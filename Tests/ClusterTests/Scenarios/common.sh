# What every scenario shares: a cluster of its own that is gone at the end, checks that say what was wrong.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd)
scenario_dir=/tmp/swarm-test-$$
export CLUSTER_NAME=t$$ CLUSTER_DIR=$scenario_dir/c PATH=$PATH:/usr/sbin:/sbin
mkdir -p "$scenario_dir"
# Removing a container syncs the whole file system below it, so on a disk each cluster would wait for all others' writes.
[ -n "${ON_DISK:-}" ] || mountpoint -q "$scenario_dir" || mount -t tmpfs -o mode=755 tmpfs "$scenario_dir"
# Debug builds that share two cores can be silent for a second, which the default profile takes for a failure.
export SWARMD_GOSSIP_PROFILE=${SWARMD_GOSSIP_PROFILE:-wan}
# The machine's proxy cannot be reached from the cluster's namespaces.
unset HTTP_PROXY HTTPS_PROXY NO_PROXY http_proxy https_proxy no_proxy
[ -n "${SWARM_BIN:-}" ] || export SWARM_BIN=$root/.build/debug
# The three most frequent commands go without the start of that script.
cluster() {
  local node=$CLUSTER_DIR/n${2:-}
  if [[ ${1:-} = ctl && -d $node && -x $SWARM_BIN/swarmctl ]]; then
    "$SWARM_BIN/swarmctl" --host "unix://$node/swarmd.sock" "${@:3}"
  elif [[ ${1:-} = docker && -d $node ]]; then command docker -H "unix://$node/swarmd.sock" "${@:3}"
  elif [[ ${1:-} = client && $# -gt 1 ]]; then nsenter --net="/run/netns/$CLUSTER_NAME-client" "${@:2}"
  else "$root/Scripts/cluster" "$@"; fi
}
ctl() { cluster ctl 1 "$@"; }
docker() { cluster docker 1 "$@"; }
# For a scenario that needs one node and leaves its daemon as it is. The tests run it through one-node.sh.
share_one_node() { [ -d "$CLUSTER_DIR/n1" ] || cluster up 1 >/dev/null; }

explain_failure() {
  [ -n "${has_failed:-}" ] || tail -2 "$scenario_dir/errors" 2>/dev/null || true
  echo "--- the end of node 1's log:"; cluster logs 1 2>/dev/null | tail -8 | cut -c 17-220 || true
}
finish() {
  local status=$?
  trap - EXIT
  # `timeout` signals the script and then its group, and the second signal must not end the removal.
  trap "" TERM
  [ $status = 0 ] || explain_failure
  [ -z "${later_parts:-}" ] || echo "FAILED: the scenario ended before the parts $later_parts"
  cluster down >/dev/null || { echo "cluster down failed"; status=1; }
  rm -f "$scenario_dir/errors"
  [ -n "${ON_DISK:-}" ] || umount --lazy "$scenario_dir"
  rmdir "$scenario_dir" || true
  exit $status
}
# A scenario in a subshell, as in one-node.sh, uses its parent's cluster.
[ $BASHPID != $$ ] || trap finish EXIT
# record_error CAUSE: notes the scenario's lines that are running, for `finish`. Their own output may be redirected.
record_error() {
  local frame file line places=()
  for ((frame = 1; frame < ${#BASH_SOURCE[@]}; frame++)); do
    file=${BASH_SOURCE[frame]} line=${BASH_LINENO[frame - 1]}
    [[ $file != */common.sh && $file != */lib/* ]] || continue
    places+=("${file##*/}:$line: $(sed -n "${line}s/^ *//p" "$file" | cut -c -150)")
  done
  echo "FAILED: $1 at ${places[0]:-$0}${places[1]:+, called at ${places[1]}}" >>"$scenario_dir/errors"
} 2>/dev/null
# A command substitution goes on after an error, and has no `e` among its options.
set -E
trap 'error_status=$?; [[ $- != *e* ]] || record_error "status $error_status" || true' ERR

fail() { has_failed=1; echo "FAILED: $*" >&2; exit 1; }
# skip WHAT WHY: notes checks that cannot run on this machine. Scripts/test lists them, and CI fails.
skip() {
  echo "SKIPPED: $1, because $2" >&2
  printf '%s\t%s\n' "$1" "$2" >>"${SCENARIO_SKIPS:-/dev/null}" || fail "the skip could not be recorded"
}
# has_program NAME WHAT: false if the program is missing, and WHAT then counts as skipped.
has_program() { command -v "$1" >/dev/null || { skip "$2" "$1 is missing"; false; }; }
# is_selected ROW: whether this run has that row of Tests/tiers.txt, or a section of it. A run by hand has every row.
is_selected() { [[ -z ${TEST_SCENARIOS:-} || " $TEST_SCENARIOS " == *" $1"[\ :]* ]]; }
# is WHAT EXPECTED ACTUAL
# A failure takes one line, because a test's report keeps only that.
is() { [ "$2" = "$3" ] || fail "$1: expected '${2//$'\n'/\\n}', found '${3//$'\n'/\\n}'"; }
# finds WORDS...: grep that reads to the end. With -q it leaves early, and who writes to it may die of that: with pipefail a
# failure, now and then.
finds() { grep "$@" >/dev/null; }
# expired_copy CERTIFICATE KEY: prints the certificate, signed by its own key and valid until yesterday.
expired_copy() { openssl x509 -in "$1" -signkey "$2" -days -1 2>/dev/null; }
# expiring [NODE]: the kinds of which that node's doctor warns.
expiring() { { cluster ctl "${1:-1}" doctor --format json || true; } | jq -r '[.Findings[].Expiry | values] | unique | join(" ")'; }
# trace_of CMD...: the last commands that CMD runs, with their values and output, on one line.
trace_of() { (trap - ERR; set -x; "$@") 2>&1 | tail -4 | cut -c -200 | paste -sd' '; }
# eventually SECONDS WHAT CMD...: CMD succeeds in time. SECONDS is enough on an idle machine. Scenarios share the cores,
# which may be slow, so the limit is three times that and 30 s at least. Scripts/trials measures how long things take.
eventually() {
  local seconds=$(($1 < 10 ? 30 : 3 * $1)) what=$2 tries=0; shift 2
  local deadline=$((SECONDS + seconds))
  until "$@" >/dev/null 2>&1; do
    [ $SECONDS -lt $deadline ] || fail "$what: not within $seconds s. One more try: $(trace_of "$@")"
    # Each try starts several programs, which take the CPU from whatever is awaited.
    if ((++tries < 3)); then sleep 0.3; elif ((tries < 7)); then sleep 0.5; else sleep 1; fi
  done
}
# running SERVICE: how many of its tasks run and are wanted.
running() { docker service ps --filter desired-state=running --format '{{.CurrentState}}' "$1" 2>/dev/null | grep -c '^Running' || true; }
runs() { [ "$(running "$1")" = "$2" ]; }
# is_consistent [MANAGER]: `doctor --cluster` finds no problem. All nodes of the swarm must be up. Only a difference
# that does not go away takes the whole wait.
is_consistent() {
  local report
  report=$(cluster ctl "${1:-1}" doctor --cluster --wait 25s 2>&1) || fail "doctor --cluster: $report"
}
# pids: the process ids of all containers, sorted.
pids() { docker ps -q | xargs -r "$root/Scripts/cluster" docker 1 inspect --format '{{.State.Pid}}' | sort; }
# A server that says its host name and its client's address.
who='mkdir -p /www/cgi-bin; printf "#!/bin/sh\necho; a=\${REMOTE_ADDR##*:}; echo \$(hostname) \${a%%]}\n" >/www/cgi-bin/who; chmod +x /www/cgi-bin/who; exec httpd -f -p 80 -h /www'
# ask TASK ARGS...: dig inside a task's network.
ask() { local task=$1; shift; cluster enter 1 "$task" dig +short +time=2 +tries=1 "$@" @127.0.0.11; }
# on_host NODE CMD...: CMD with the node's own /run and network.
on_host() { nsenter -t "$(cat "$CLUSTER_DIR/n$1/holder.pid")" -m -n -- "${@:2}"; }
# serve_in_background ARGS...: runs `cluster ARGS...` until `stop_servers`.
serve_in_background() { "$root/Scripts/cluster" "$@" </dev/null >/dev/null 2>&1 & background_servers+=($!); }
stop_servers() { signal_own TERM "${background_servers[@]}"; background_servers=(); }
# signal_own SIGNAL PID...: for processes that may have ended. A busy machine gives their numbers to others in a minute.
signal_own() {
  local pid shell=$BASHPID
  for pid in "${@:2}"; do
    if grep -qsxP "PPid:\t$shell" "/proc/$pid/status" || grep -qszxF "CLUSTER_DIR=$CLUSTER_DIR" "/proc/$pid/environ"; then
      kill -s "$1" "$pid" 2>/dev/null || true
    fi
  done
}
# shellcheck source=Scripts/lib.d/conda.sh
source "$root/Scripts/lib.d/conda.sh"
# use_newest_client: from here on, `docker` is conda-forge's. Without micromamba it stays the machine's.
use_newest_client() {
  local client
  has_program micromamba "the newest Docker client" || return 0
  client=$(conda_program docker docker-cli)
  PATH=${client%/*}:$PATH
}
