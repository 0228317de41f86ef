# The template `logs` on a test cluster, for its scenario and its benchmark. Source the scenarios' common.sh first.
# shellcheck shell=bash disable=SC2154
# shellcheck source=Scripts/lib.d/debian13.sh
source "$root/Scripts/lib.d/debian13.sh"
export DOCKER_SERVICE_PREFER_OFFLINE_IMAGE=1

# prepare_logs NODE...: copies the template to $logs, and gives these nodes its images with Debian 13's programs.
prepare_logs() {
  local programs program image node
  programs=$(debian13_victoria_logs)
  logs=$CLUSTER_DIR/logs
  cp -r "$root/Compose/logs" "$logs"
  for program in victoria-logs vmauth; do
    image=$(grep -o "victoriametrics/$program:.*" "$logs/stack.yml")
    for node; do
      tar -C "$programs" -c "$program" |
        cluster ctl "$node" image import -c "ENTRYPOINT [\"/$program\"]" - "$image" >/dev/null
    done
  done
  # Each node has a data directory of its own here.
  for node; do ln -s "$CLUSTER_DIR/n$node/data" "$logs/node$node"; done
}
team() { sh "$logs/team.sh" "$@"; }
deploy_logs() {
  SWARMD_DATA_DIR="$logs/{{.Node.Hostname}}" ctl stack deploy --resolve-image never --wait --timeout 180s \
    -c "$logs/stack.yml" logs >"$logs/output" 2>&1 || fail "$(cat "$logs/output")"
}
# request TOKEN PATH [CURL-ARGS...]: asks vmauth from node 1.
request() {
  nsenter --net="/proc/$(cat "$CLUSTER_DIR/n1/holder.pid")/ns/net" \
    curl -sS -m 60 -H "Authorization: Bearer $1" "${@:3}" "http://127.0.0.1:8427$2"
}
# query TOKEN QUERY [PATH-PREFIX]
query() { request "$1" "${3:-}/select/logsql/query" --fail-with-body -G --data-urlencode "query=$2"; }
# count TOKEN FILTER [PATH-PREFIX]
count() { query "$1" "$2 | stats count() n" "${3:-}" | jq -r .n; }
