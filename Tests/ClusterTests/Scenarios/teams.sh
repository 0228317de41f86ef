#!/usr/bin/env bash
# On three managers with 512 MB, one team sends the largest form of each request and leaves others unfinished.
# Another team deploys and backs up meanwhile, and there is no election. ROWS selects rows of Scripts/bench.d/growth.txt.
# A tmpfs would count as the nodes' memory.
ON_DISK=1
# shellcheck source=Tests/ClusterTests/Scenarios/lib/parts.sh
source "$(dirname "$0")/lib/parts.sh"
export DAEMON_ARGS="--metrics-addr 0.0.0.0:9323"
if is_selected teams.sh:every-request; then
  export SWARMD_GOSSIP_PROFILE=lan
else
  ROWS="mounts environment"
fi
NODE_MEMORY=512M cluster up 3 --managers 3 >/dev/null
first=$(leader)
terms() { for n in 1 2 3; do cluster client curl -s "http://198.18.0.1$n:9323/metrics" | grep '^swarmd_raft_term'; done; }
daemons() { cat "$CLUSTER_DIR"/n[123]/swarmd.pid; }
shop_token=$(ctl token create -q --role deployer --stack shop shop-ci)
blog_token=$(ctl token create -q --role deployer --stack blog blog-ci)
shop() { SWARMCTL_TOKEN=$shop_token cluster ctl "$first" "$@"; }
blog() { SWARMCTL_TOKEN=$blog_token timeout 180 "$SWARM_BIN/swarmctl" --host "unix://$CLUSTER_DIR/n$first/swarmd.sock" "$@"; }
ctl volume target add --password-file - store "$CLUSTER_DIR/repository" <<<example >/dev/null

# blog_works ROUND: the other team deploys a new version through the leader, and backs up its volume.
blog_works() {
  local began=$SECONDS output
  output=$(blog stack deploy --wait --resolve-image never -c - blog 2>&1 <<END
services:
  db:
    image: busybox
    command: sh -c 'echo $1 >/data/round; sleep 9999'
    stop_grace_period: 1s
    volumes: ["data:/data"]
    deploy: {placement: {constraints: [node.hostname==node1]}, update_config: {monitor: 1s}}
    x-swarmd: {backup: {target: store}}
volumes: {data: {}}
END
  ) || fail "the other team's deployment $1: $output"
  output=$(blog volume backup blog_data 2>&1) || fail "the other team's backup $1: $output"
  slowest=$((SECONDS - began > slowest ? SECONDS - began : slowest))
}
slowest=0 round=0
blog_works $round
echo "   alone, a deployment and a backup take $slowest s"
before=$(terms)
is "managers with a term" 3 "$(wc -l <<<"$before")"

echo "== one team's dumps hang on the same node"
for name in shop_a shop_b shop_c; do
  shop service create -q --no-resolve-image --name $name --label com.docker.stack.namespace=shop --stop-grace-period 1s \
    --constraint node.hostname==node1 --mount "src=$name,dst=/data,volume-label=com.docker.stack.namespace=shop" \
    --backup-target store --backup-command 'sleep 9999' --update-monitor 1s busybox:latest sleep 9999 >/dev/null
  shop volume backup -d $name >/dev/null
done
third_waits() { shop volume status 2>&1 | finds 'shop_c is waiting for its turn'; }
eventually 30 "the third backup says that it waits" third_waits

echo "== it sends the largest requests, and leaves others unfinished"
# shellcheck disable=SC2086
TOKEN=$shop_token PYTHONPATH=$root/Scripts/bench.d python3 -B "$(dirname "$0")/teams/flood.py" \
  "$CLUSTER_DIR/n$first/swarmd.sock" "$CLUSTER_DIR/flooded" ${ROWS:-} &
flood=$!
until [ -e "$CLUSTER_DIR/flooded" ]; do
  kill -0 $flood 2>/dev/null || fail "the team's requests ended early"
  blog_works $((++round))
done

echo "== it has filled its shares"
blog_works $((++round))
cluster ctl "$first" token create -q --role viewer late >/dev/null
is_full() { { shop service ls 2>&1 || true; } | finds 'stack shop'; }
eventually 10 "the team's own request is refused" is_full
kill $flood
eventually 30 "the team gets its share back" shop service ls

is "the terms" "$before" "$(terms)"
is "the other team's snapshots" $((round + 1)) "$(blog volume backups -q blog_data | wc -l)"
for pid in $(daemons); do
  kill -0 "$pid" || fail "a manager has ended"
  peaks+=("$(awk '/VmHWM/ { print int($2 / 1024) }' "/proc/$pid/status")")
done
echo "   beside it, the slowest of $round took $slowest s; the managers' peaks were ${peaks[*]} MiB"
