#!/usr/bin/env bash
# Who may do what. The parts in access.d share one cluster: managers 1 to 3, and worker 4.
# ACCESS_PARTS="tokens roles" runs only those parts. Each part runs in a subshell and leaves all four nodes up.
# shellcheck source=Tests/ClusterTests/Scenarios/common.sh
source "$(dirname "$0")/common.sh"
unset SWARMCTL_TOKEN
cluster up 4 --managers 3 >/dev/null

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
# http_status NODE TOKEN PATH [CURL-ARGS...]: the status of one request on the node's socket.
http_status() {
  curl -s -m 30 -o /dev/null -w '%{http_code}' --unix-socket "$CLUSTER_DIR/n$1/swarmd.sock" \
    -H "Authorization: Bearer $2" "${@:4}" "http://engine$3"
}

parts=$(dirname "$0")/access.d
for part in ${ACCESS_PARTS:-$(find "$parts" -name '*.sh' -printf '%f\n' | sort)}; do
  echo "== ${part%.sh} (at $SECONDS s)"
  # shellcheck source=/dev/null
  (source "$parts/${part%.sh}.sh")
done
