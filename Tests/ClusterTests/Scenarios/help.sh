#!/usr/bin/env bash
# Runs every example that `swarmctl --help` and its commands show. Node 2 joins only for the commands about nodes.
# shellcheck disable=SC2154  # common.sh sets $root
source "$(dirname "$0")/common.sh"
# shellcheck source=Tests/ClusterTests/Scenarios/lib/examples.sh
source "$(dirname "$0")/lib/examples.sh"
unset "${!AWS_@}" "${!RESTIC_@}"
export DAEMON_ARGS="--dashboard-addr 127.0.0.1:9000"
cluster up 1 >/dev/null
example_home=$CLUSTER_DIR/home
mkdir "$example_home"

# try COMMAND...: runs the examples in that command's help, and leaves what they printed in $output.
# They run on node $AT, and must exit with $STATUS.
try() {
  local examples example printed status
  examples=$("$SWARM_BIN/swarmctl" "$@" --help | sed -nE '/^(Examples|Start here):/,/^$/s/^  ([^#])/\1/p')
  [ -n "$examples" ] || fail "the help of '$*' has no example"
  output=
  # shellcheck disable=SC2162  # A backslash continues an example.
  while read example; do
    echo "$SECONDS s: $example"
    example=$(translate shown_texts real_texts "$example")
    [[ $example != *' -it '* ]] || example="echo 'echo \$((6 * 7)); exit' | script -qec ${example@Q} /dev/null"
    status=0
    printed=$(at_prompt "node${AT:-1}" "set -o pipefail; $example") || status=$?
    [ $status = "${STATUS:-0}" ] || fail "$example exited with $status: $printed"
    output+=$printed$'\n'
  done <<<"$examples"
  echo "swarmctl${*:+ $*}" >>"$CLUSTER_DIR/tried"
}
# shows PATTERN COMMAND...
shows() { try "${@:2}"; finds -E -- "$1" <<<"$output" || fail "'${*:2}' did not print '$1': $output"; }
# in_empty_directory CMD...
in_empty_directory() { example_home=$(mktemp -d "$CLUSTER_DIR/empty-XXXXXX") "$@"; }
spec() { ctl service inspect "$1" | jq -r ".[0].Spec | $2"; }

# Nothing listens at this registry's address, so the node uses its own images. BusyBox serves in place of nginx.
registry=127.0.0.1:5000
stand_in registry.example.com $registry
stand_in nginx:1.30-alpine $registry/web:1
stand_in busybox:latest $registry/busybox:latest
stand_in /mnt/backups "$CLUSTER_DIR/backups"
# The edge gets no ACME server and no Traefik here. delivery.d/40-edge.sh has both.
stand_in "edge enable" "edge enable --detach --acme-directory none --image $registry/web:1"
ctl tag busybox:latest $registry/busybox:latest
ctl image import -c 'ENV PATH=/bin' -c 'STOPSIGNAL SIGKILL' -c 'CMD ["sh", "-c", "echo no Error; httpd -f -h /www"]' \
  - $registry/web:1 <"$CLUSTER_DIR/busybox.tar" >/dev/null
write_example Dockerfile $'FROM nginx:1.30-alpine\nENV VERSION=2'
write_example nginx.conf 'events {}'
write_example password throw-away
write_example stack.yml 'services:
  web: {image: "nginx:1.30-alpine", volumes: ["data:/data"], deploy: {update_config: {monitor: 1s}}}
volumes: {data: {}}'

echo "== a new swarm"
ctl swarm leave --force >/dev/null
in_empty_directory shows '#token='
ctl swarm leave --force >/dev/null
shows 198.18.0.11:2377 swarm init
in_empty_directory shows 'Created stack.yml' stack init
shows 'role viewer for 1h' dashboard
try swarm update
is "the history limit" 10 "$(ctl info --format '{{.Swarm.Cluster.Spec.Orchestration.TaskHistoryRetentionLimit}}')"
try doctor

echo "== services"
try network create
is "the network's driver" overlay "$(ctl network inspect --format '{{.Driver}}' backend)"
try secret create
try config create
try image build
shows 42 container run
try service create
is "the published port" "hello from busybox" "$(cluster client curl -sS --max-time 10 http://198.18.0.11:8080/)"
shows 'web +replicated +2/2' service ls
shows 'web\.2 .*Running' service ps
shows 'Replicas:.2' service inspect
shows 'no Error' service logs
shows 42 service exec
shows web explain
ctl service trigger --wait report >/dev/null
shows UTC service runs
ctl service update --detach --update-monitor 1s --update-parallelism 0 web >/dev/null
try service update
is "the image and the variable" "$registry/web:2 LOG=debug" \
  "$(spec web '.TaskTemplate.ContainerSpec | (.Image | split("@")[0]), .Env[]' | xargs)"
try service rollback
is "the variables" null "$(spec web .TaskTemplate.ContainerSpec.Env)"
try service scale
is "the tasks" 3 "$(running web)"
try service rm

echo "== stacks and backups"
shows shop_web stack deploy
sed -i 's/web:1/web:2/' "$example_home/stack.yml"
STATUS=2 shows web:2 stack plan
ctl stack deploy -c "$example_home/stack.yml" --wait shop >/dev/null 2>&1
try stack rollback
shows 'shop +1' stack ls
shows '1/1 .*web:1' stack services
shows 'shop_web\.1 .*Running' stack ps
shows 'no Error' stack logs
ctl service exec shop_web sh -c 'echo teapot >/data/item'
try volume target add
try volume backup
try volume restore
is "the restored file" teapot "$(cat "$(ctl volume inspect --format '{{.Mountpoint}}' recovered)/item")"
try stack rm

echo "== access and the edge"
try token create
try token rm
try policy set
try edge enable
ctl edge disable >/dev/null

echo "== nodes"
cluster add 2 >/dev/null
shows SWMTKN swarm join-token
TOKEN=$(grep -oE 'SWMTKN-[a-z0-9-]+' <<<"$output") AT=2 try swarm join
shows node2 node ls
try node update
is "node 2" "ssd active" "$(ctl node inspect --format '{{.Spec.Labels.disk}} {{.Spec.Availability}}' node2)"

# ReferencePageTests keeps this page equal to the program's tables.
is "the commands whose examples did not run" "" "$(
  awk '/^##+ swarmctl/ { sub(/^#+ /, ""); name = $0 } /^```sh/ { print name }' \
    "$root/Sources/Documentation/reference/commands.md" | grep -vxFf "$CLUSTER_DIR/tried" || true)"
