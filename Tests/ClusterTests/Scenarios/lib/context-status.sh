# The steps of migration.sh for `context status`: swarmd, Docker, and contexts that fail in different ways.
# shellcheck shell=bash disable=SC2154
several() { laptop "DOCKER_CONFIG=$work/several" "$@"; }
add_context() { several swarmctl context create "$1" --docker "host=$2" >/dev/null 2>&1; }
# status_is WHAT STATUS ROWS COMMAND...: compares the exit status and the sorted rows.
status_is() {
  local rows status=0
  rows=$(several "${@:4}" --format '{{.Name}} {{.Status}} {{.Nodes}} {{.Quorum}} {{.Trouble}}' | sort) || status=$?
  is "$1" "$2 $3" "$status $rows"
}
fine='1/1 yes (1/1) 0 of 0' unseen='unknown unknown unknown unknown'
cluster add 2 >/dev/null
add_context local "unix://$CLUSTER_DIR/n1/swarmd.sock"
add_context second "unix://$CLUSTER_DIR/n2/swarmd.sock"
add_context ours "$package"
add_context theirs "$only_docker"
add_context refused ssh://nobody@server
status_is "both engines" 0 "ours ok $fine"$'\n'"theirs ok $fine" swarmctl context status ours theirs
fails 2 "Permission denied (publickey)" several swarmctl context status ours refused
fails 2 "context not found" several swarmctl context status ours nowhere
fails 2 "is in no swarm" several swarmctl context status second

# The variable's token goes only to a context that is named for it. The other daemon would refuse it.
cluster ctl 2 swarm init --advertise-addr 198.18.0.12 --autolock >/dev/null
token=SWARMCTL_TOKEN=$(ctl token create --quiet --role viewer --stack shop glance)
status_is "a token for one context" 0 "local limited $fine"$'\n'"second ok $fine" \
  "$token" swarmctl --context local context status local second
several swarmctl context use second >/dev/null 2>&1
fails 0 "SWARMCTL_TOKEN is not used" several "$token" swarmctl context status local second
ctl token rm glance >/dev/null
status_is "a revoked token" 2 "local $unseen" "$token" swarmctl --context local context status local

cluster ctl 2 service create --detach --name stuck --constraint node.hostname==none busybox:latest >/dev/null 2>&1
is_stuck() { (fails 1 "services: stuck (down)" several swarmctl context status local second); }
eventually 10 "a service in trouble" is_stuck
cluster stop 2 TERM
cluster start 2
fails 1 "the manager is locked" several swarmctl context status second
cluster kill 2

# A server that accepts connections and never answers, over HTTP, ssh and a proxy of ssh that ignores its input's end.
# shellcheck disable=SC2016
listen='use IO::Socket::INET; $s = IO::Socket::INET->new(LocalPort => 2299, Listen => 200) or die; push @c, $s->accept while 1'
serve_in_background run 1 perl -e "$listen"
eventually 10 "the silent server" cluster client bash -c ': </dev/tcp/198.18.0.11/2299'
printf 'Host proxied\nProxyCommand sleep 600\n' >>"$work/ssh_config"
add_context a-silent tcp://198.18.0.11:2299
add_context a-silent-ssh ssh://server:2299
add_context a-silent-proxy ssh://proxied
silent=(a-silent a-silent-ssh a-silent-proxy)
# The rows of the others reach a pipe while the command still waits.
mkfifo "$work/rows"
several sh -c "echo \$\$ >$work/pid; exec swarmctl context status --timeout 1h --format '{{.Name}}' a-silent local ours" \
  >"$work/rows" &
is "the rows before the silent one" "local ours" "$(timeout 60 head -2 "$work/rows" | sort | xargs)"
kill -0 "$(<"$work/pid")" || fail "context status did not wait for the silent context"
signal_own TERM "$(<"$work/pid")"
wait $! 2>/dev/null || true
status_is "the time limit" 2 "$(printf "%s $unseen\n" "${silent[@]}" | sort)" \
  swarmctl context status --timeout 3s "${silent[@]}"
eventually 10 "the end of ssh and its proxy" laptop_is_idle
stop_servers

# Without names: every context, also one whose file is broken, and the default one if it has an address.
several swarmctl context rm --force "${silent[@]}" second refused theirs ours >/dev/null
mkdir "$work"/several/contexts/meta/{broken,empty}
: >"$work/several/contexts/meta/broken/meta.json"
status_is "all contexts" 2 "$(printf '%s\n' "(unreadable) $unseen" "default ok $fine" "local ok $fine" | sort)" \
  "SWARM_HOST=$package" swarmctl context status
