# For scenarios whose parts share one cluster. PARTS="20-explain 60-browser" runs only those parts.
# Each part runs in a subshell and removes what it created. It may leave any manager as the leader.
# shellcheck source=Tests/ClusterTests/Scenarios/common.sh
source "$(dirname "$0")/common.sh"
# shellcheck source=Tests/ClusterTests/Scenarios/lib/sequence.sh
source "$(dirname "$0")/lib/sequence.sh"
# shellcheck source=Tests/ClusterTests/Scenarios/lib/examples.sh
source "$(dirname "$0")/lib/examples.sh"
unset SWARMCTL_TOKEN

# refused PATTERN CMD...: CMD fails, and its output matches the extended regular expression.
refused() {
  local output
  if output=$("${@:2}" 2>&1); then fail "was not refused: ${*:2}"; fi
  grep -qE -e "$1" <<<"$output" || fail "${*:2}: '$output' does not match '$1'"
}
# as TOKEN CMD...: runs `ctl`, `docker` or `cluster` with the token, for swarmctl and for the stock client.
as() {
  local config
  config=$(mktemp -d "$CLUSTER_DIR/client-XXXXXX")
  printf '{"HttpHeaders": {"Authorization": "Bearer %s"}}' "$1" >"$config/config.json"
  SWARMCTL_TOKEN=$1 DOCKER_CONFIG=$config "${@:2}"
}
# api NODE PATH [CURL-ARGS...]: the body of one request on the node's socket.
api() { curl -s -m 30 --unix-socket "$CLUSTER_DIR/n$1/swarmd.sock" "${@:3}" "http://engine$2"; }
# http_status NODE TOKEN PATH [CURL-ARGS...]: the status of one request with a token.
http_status() { api "$1" "$3" -o /dev/null -w '%{http_code}' -H "Authorization: Bearer $2" "${@:4}"; }
# test_python ARGS...: Python with the libraries that Scripts/install-dependencies takes from PyPI.
test_python() { "${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/swarmd/test-libraries/bin/python3" -B "$@"; }

# leader [MANAGER]: the number of the leading node, as MANAGER reports it.
leader() {
  cluster ctl "${1:-1}" node ls --format '{{.Hostname}} {{.ManagerStatus}}' | sed -n 's/^[a-z]*\(.\) Leader$/\1/p'
}
# follower: the number of a manager that does not lead.
follower() { echo $(($(leader 1) % 3 + 1)); }
# is_healthy: all nodes are ready and active, and all managers are reachable.
is_healthy() {
  [ "$(ctl node ls --format '{{.Status}} {{.Availability}} {{.ManagerStatus}}' |
    grep -cE '^Ready Active ?(Leader|Reachable)?$')" = "$node_count" ]
}
await_healthy() { eventually 90 "all nodes are ready" is_healthy; }
# restart NODE [FLAGS...]: restarts the node's daemon with these flags beside the usual ones. Its containers keep
# running. Call `await_healthy` after the last restart.
restart() {
  cluster stop "$1" TERM >/dev/null
  DAEMON_ARGS="$DAEMON_ARGS ${*:2}" cluster start "$1" >/dev/null
}
# create NAME [FLAGS...] IMAGE [COMMAND...]: creates a service whose tasks stop quickly, without waiting for it.
create() { ctl service create --detach --no-resolve-image --stop-grace-period 1s --name "$@" >/dev/null; }
# template NAME: runs `stack init` in a new directory, and prints its path.
template() (
  cd "$(mktemp -d "$CLUSTER_DIR/template-XXXXXX")" && "$SWARM_BIN/swarmctl" stack init "$1" >/dev/null && pwd
)

# run_parts FOLDER NODES [CHECK]: starts a cluster in which nodes 1 to 3 are managers, and runs the parts in FOLDER.
run_parts() {
  parts=$(cd "$(dirname "$0")" && pwd)/$1 node_count=$2
  local names file scripts=("$parts"/*.sh)
  if [[ -z ${PARTS:-} && -n ${TEST_SCENARIOS:-} ]]; then
    scripts=()
    while read -r file; do ! is_selected "$1/$file" || scripts+=("$parts/$file"); done < <(
      find "$parts" -name '*.sh' -printf '%P\n' | LC_ALL=C sort)
  elif [ -n "${PARTS:-}" ]; then
    read -ra names <<<"${PARTS//.sh/}"
    names=("${names[@]/%/.sh}") scripts=("${names[@]/#/$parts/}")
  fi
  run_in_sequence start_managers "${3:-check_leftovers}" "${scripts[@]}"
}
start_managers() { cluster up "$node_count" --managers 3 >/dev/null; }
check_leftovers() {
  await_healthy
  is "the services that ${part##*/} left" "" "$(ctl service ls --format '{{.Name}}')"
}

# blocks PAGE SECTION LANGUAGE: writes the code blocks under the heading "## SECTION" to $work/LANGUAGE/1, 2 and so on.
blocks() {
  mkdir -p "${work:?}/$3"
  awk -v heading="## $2" -v fence='```'"$3" -v folder="$work/$3" '
    /^## / { selected = ($0 == heading) }
    /^```/ { inside = (selected && $0 == fence); count += inside; next }
    inside { print >(folder "/" count) }' "$root/Sources/Documentation/$1"
  [ -e "$work/$3/1" ] || fail "$1 has no $3 block under '$2'"
}
