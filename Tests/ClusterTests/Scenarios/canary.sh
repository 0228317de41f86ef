#!/usr/bin/env bash
# Canaries with real connections: the share on every node, a change of leader, promotion, an abort and the history.
# shellcheck source=Tests/ClusterTests/Scenarios/common.sh
source "$(dirname "$0")/common.sh"
cluster up 3 >/dev/null

# versions NODE COUNT: the version that answers each of COUNT new connections to the node's published port.
versions() { cluster client curl -sS -m 30 -H 'Connection: close' "http://198.18.0.1$1:8080/version?[1-$2]"; }
reaches() { versions "$1" 20 | finds -x "$2"; }
only() { [ "$(versions "$1" 30 | sort -u)" = "$2" ]; }
says() { cluster ctl 2 service inspect --format '{{.UpdateStatus.Message}}' web | finds "$1"; }

# shellcheck disable=SC2016 # The container expands the variable.
ctl service create -q --no-resolve-image --name web --replicas 2 -p 8080:80 --env VERSION=1 --stop-grace-period 0s \
  --update-monitor 1s --rollback-monitor 1s --canary-steps 25%:manual,100%:manual \
  busybox:latest sh -c 'mkdir -p /www; echo $VERSION >/www/version; exec httpd -f -p 80 -h /www' >/dev/null

echo "== the first step"
ctl service update -q --env-add VERSION=2 web 2>&1 | finds 'not finished: canary step 1 of 2' ||
  fail "service update does not report the manual step"
is "running tasks" 3 "$(running web)"
total=0
for node in 1 2 3; do
  eventually 10 "the canary through node $node" reaches "$node" 2
  count=$(versions "$node" 200 | grep -cx 2)
  ((count >= 20 && count <= 85)) || fail "node $node sent $count of 200 connections to the canary"
  total=$((total + count))
done
# Every node has answered if the line ends after the counts. They include the connections that waited for the rules.
measured() {
  [[ $(cluster ctl 3 service inspect --pretty web) =~ of\ new\ connections\ \(([0-9]+)\ of\ ([0-9]+)\)$'\n' ]]
}
eventually 20 "a measurement from every node" measured
canary=${BASH_REMATCH[1]} all=${BASH_REMATCH[2]}
((canary >= total && all >= 600 && canary * 2 < all)) || fail "counted $total of 600, but measured $canary of $all"

echo "== another leader"
leader=$(ctl node ls --format '{{.Hostname}} {{.ManagerStatus}}' | sed -n 's/^node\(.\) Leader$/\1/p')
other=$((leader % 3 + 1))
cluster stop "$leader" >/dev/null
reaches "$leader" 1 || fail "the stable version is gone on the node without a daemon"
eventually 30 "a new leader" cluster ctl "$other" service inspect web
cluster start "$leader" >/dev/null
eventually 30 "the first step to hold" says 'step 1 of 2 (25%): waiting for promotion'
cluster ctl "$other" service promote web | finds '^web: canary step 2 of 2' || fail "promote does not report the step"
eventually 30 "the second step" says 'step 2 of 2 (100%): waiting for promotion'
for node in 1 2 3; do eventually 20 "only the canary through node $node" only "$node" 2; done
is "running tasks of both versions" 4 "$(running web)"

echo "== Docker's client waits, says why, and promotes"
log=$CLUSTER_DIR/update.log
timeout 120 "$root/Scripts/cluster" docker 1 service update --label-add tier=front web >"$log" 2>&1 &
client=$!
eventually 20 "the client to show the step" grep -q '^1/2: canary step 2 of 2 (100%): waiting for promotion' "$log"
grep -q 'verify' "$log" && fail "the client takes the canary for the finished update: $(cat "$log")"
docker service update -d --label-add com.swarmd.do=promote web >/dev/null
wait "$client" || fail "the client failed: $(tail -5 "$log")"
eventually 20 "the update to complete" says '^update completed$'

echo "== a failing canary"
ctl service update -q --env-add VERSION=3 --container-label-add broken=yes web >/dev/null 2>&1
eventually 10 "the third version" reaches 1 3
for node in 1 2 3; do
  for id in $(cluster docker "$node" ps -q --filter label=broken); do cluster docker "$node" kill "$id" >/dev/null; done
done
eventually 20 "the rollback" says '^rollback completed: canary task web\.1 ended'
for node in 1 2 3; do eventually 10 "only the stable version through node $node" only "$node" 2; done

echo "== the history"
is "revisions" "5 completed rollback to 3|4 rolled back Env[VERSION], ContainerLabels[broken]" \
  "$(ctl service history --format '{{.Revision}} {{.Outcome}} {{.Changes}}' web | sed -n 1,2p | paste -sd '|')"
cluster ctl "$leader" service rollback -d --to 1 web >/dev/null
eventually 30 "the rollback to the first revision" says '^rollback completed$'
eventually 10 "only the first version" only 1 1

echo "== a probe that no task passes fails the command"
ctl service update -d --ready-tcp 81 --ready-interval 100ms web >/dev/null
unready() { [ "$(ctl service ps -f desired-state=running --no-trunc --format '{{.Error}}' web | grep -c 'not ready')" = 2 ]; }
eventually 20 "both tasks to fail the probe" unready
output=$(ctl service update -q --ready-failures 1 web 2>&1) && fail "the update succeeded without a ready task"
finds "2 of 2 running tasks of web get no traffic" <<<"$output" || fail "the update reported: $output"
ctl service rm web >/dev/null

echo "== a stack's rollback skips the steps"
stack=$CLUSTER_DIR/stack.yml
cat >"$stack" <<'STACK'
services:
  web:
    image: busybox:latest
    command: [sh, -c, "echo $VERSION >/www/version; exec httpd -f -p 80 -h /www"]
    ports: ["8080:80"]
    stop_grace_period: 0s
    deploy: {update_config: {monitor: 1ms}}
    x-swarmd: {canary: {steps: "50%:manual"}}
STACK
VERSION=a ctl stack deploy --resolve-image never -c "$stack" s >/dev/null
eventually 30 "the stack's first version" only 1 a
VERSION=b ctl stack deploy --resolve-image never -c "$stack" s >/dev/null
eventually 10 "the promotion" ctl service promote s_web
eventually 30 "the stack's second version" only 1 b
completed() { [ "$(ctl service inspect --format '{{.UpdateStatus.State}}' s_web)" = completed ]; }
eventually 30 "the promotion to complete" completed
ctl stack rollback s >/dev/null
eventually 30 "the stack's first version again" only 1 a
ctl service rm s_web >/dev/null

echo "== a changed target port follows each task's version"
# Each version listens only on its own port, and answers with it. A refused connection adds a line of its own.
answers() { [ "$(versions "$1" 40 2>&1 | sort -u | paste -sd ' ')" = "$2" ]; }
# shellcheck disable=SC2016 # The container expands the variable.
ctl service create -q --no-resolve-image --name web --replicas 2 -p 8080:80 --env PORT=80 --stop-grace-period 0s \
  --update-monitor 1s --rollback-monitor 1ms --update-delay 1h --update-order start-first \
  busybox:latest sh -c 'mkdir -p /www; echo $PORT >/www/version; exec httpd -f -p $PORT -h /www' >/dev/null
ctl service update -d --env-add PORT=81 --publish-rm 80 --publish-add 8080:81 web >/dev/null
for node in 1 2 3; do eventually 30 "both versions through node $node" answers "$node" "80 81"; done
ctl service rollback -d web >/dev/null
eventually 30 "the old version alone" answers 1 80
eventually 30 "the rollback of the port" says '^rollback completed$'
ctl service update -d --canary-steps 50%:manual --env-add PORT=82 --publish-rm 80 --publish-add 8080:82 web >/dev/null
eventually 30 "the canary on its own port" answers 2 "80 82"
is_consistent 1
