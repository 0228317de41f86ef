#!/usr/bin/env bash
# Two swarms with the same subnets on one LAN: west has nodes 1 and 2, east has nodes 3 and 4. They are linked, call
# each other, lose the link while a root CA rotates, share connections, fail over, and are separated again.
# shellcheck source=Tests/ClusterTests/Scenarios/common.sh
source "$(dirname "${BASH_SOURCE[0]}")/common.sh"
client=$root/Tests/ClusterTests/Scenarios/peering.d/client.py

west() { cluster ctl 1 "$@"; }
east() { cluster ctl 3 "$@"; }
step() { echo "[$SECONDS s] $*"; }
listens() { cluster run "$1" ss -Hltn 'sport = :2378' | finds .; }
is_closed() { ! listens "$1"; }
# state_is SWARM STATE: of its only peer.
state_is() { [ "$("$1" peer ls --format '{{.State}}')" = "$2" ]; }
# refuses MESSAGE CMD...
refuses() {
  local output
  if output=$("${@:2}" 2>&1); then fail "expected the error '$1', but the command succeeded"; fi
  [[ $output == *"$1"* ]] || fail "expected the error '$1', found '$output'"
}
# serve SWARM NAME NODE HOSTNAME FLAGS...: a web server that says its host name, and an echo server on port 7.
serve() {
  "$1" service create -d -q --name "$2" --constraint "node.hostname==node$3" --hostname "$4" --network app \
    --no-resolve-image --stop-grace-period 1s "${@:5}" busybox:latest sh -c "nc -ll -p 7 -e cat & $who" >/dev/null
}
# The callers: `near` runs on west's manager, and `far` on its worker.
declare -A namespace
from() { nsenter "--net=${namespace[$1]}" "${@:2}"; }
address() { from "$1" dig +short +time=2 +tries=1 "$2" @127.0.0.11 | grep -E '^[0-9.]+$'; }
has_no_address() { ! address "$@"; }
# get CALLER ADDRESS: the host name of the server that answers.
get() { from "$1" curl -fsS --max-time 20 "http://$2/cgi-bin/who" | cut -d' ' -f1; }
answers() { [ "$(get "$1" "$2")" = "$3" ]; }
# is_reset CALLER ADDRESS: the request fails, and not by its timeout.
is_reset() {
  local status=0
  get "$@" >/dev/null 2>&1 || status=$?
  [ $status != 0 ] && [ $status != 28 ]
}
# hold CALLER ADDRESS: opens a connection in the background. `was_reset` waits for its end.
hold() {
  from "$1" python3 "$client" hold "$2" >"$CLUSTER_DIR/held" &
  holder=$!
  eventually 20 "an open connection" finds open "$CLUSTER_DIR/held"
}
was_reset() {
  eventually "$1" "$2" finds reset "$CLUSTER_DIR/held"
  wait "$holder"
  rm "$CLUSTER_DIR/held"
}
# in_app NODE CMD...: in the namespace of west's network.
in_app() { on_host "$1" nsenter "--net=/run/swarmd/network/networks/$app" "${@:2}"; }
has_no_rules() {
  local tables
  tables=$(in_app "$1" nft list tables) && [[ $tables != *swarm_peering* ]]
}
between_swarms() { for one in 1 2; do for other in 3 4; do cluster "$1" $one $other; done; done; }
# spread CALLER: the servers of 50 connections to `web`, with their counts. It fails if one connection does.
spread() {
  from "$1" curl -fsS --fail-early --max-time 20 "http://$web/cgi-bin/who?[1-50]" | cut -d' ' -f1 | sort | uniq -c | xargs
}
is_split() { [[ $(spread "$1") =~ ^(1[0-9]|20)\ east-web\ [0-9]+\ west-web$ ]]; }
is_all() { [ "$(spread "$1")" = "50 $2" ]; }
share_is() { west service inspect --pretty web | finds -F "east $1"; }
ratio_is() { cluster run 2 curl -s 127.0.0.1:9323/metrics | finds "^swarmd_peer_share_ratio{.*} $1$"; }

export DAEMON_ARGS="--metrics-addr 127.0.0.1:9323"
cluster up 2 --managers 1 >/dev/null
cluster add 3 >/dev/null
cluster add 4 >/dev/null
east swarm init --advertise-addr 198.18.0.13 >/dev/null
cluster ctl 4 swarm join --token "$(east swarm join-token -q worker)" 198.18.0.13:2377 >/dev/null
for swarm in west east; do $swarm network create --driver overlay --subnet 10.7.0.0/24 app >/dev/null; done
app=$(west network inspect --format '{{.Id}}' app)
serve west near 1 near
serve west far 2 far
serve west web 1 west-web --export east --failover east
serve east api 4 east-api --label com.swarmd.export=west
serve east web 3 east-web --export west --failover west
serve east private 4 east-private
for node in 1 2 3 4; do is_closed $node || fail "node $node listens on the peering port before it is needed"; done

step "bad labels and tokens"
refuses "cannot be the name of a peer" west service update -d --export true far
refuses "needs a virtual IP" west service update -d --endpoint-mode dnsrr web
expired=$(east peer token -q --expires 1s west)
eventually 10 "the token's expiry" state_is east expired
refuses "expired at" west peer add east "$expired"
replaced=$(east peer token -q west)
token=$(east peer token -q west)
eventually 10 "the gateway's port" listens 3
refuses "is unknown to the other swarm" west peer add east "$replaced"
refuses "made by this swarm" east peer add east "$token"
refuses "a join token" west peer add east "$(east swarm join-token -q manager)"
refuses "damaged or incomplete" west peer add east "${token:0:300}"
eventually 30 "west's network, without rules for peers" has_no_rules 2
is "peers after refused tokens" "" "$(west peer ls -q)"

step "calls across the link"
west peer add east - <<<"$token" >/dev/null
refuses "used already" west peer add east "$token"
foreign=$(east peer token -q --gateway 198.18.0.11 other)
eventually 10 "west's port" listens 1
refuses "another swarm has that address" west peer add east "$foreign"
east peer rm other >/dev/null
for swarm in west east; do eventually 20 "the link of $swarm" state_is $swarm up; done
for caller in near:1 far:2; do
  name=${caller%:*} node=${caller#*:}
  eventually 30 "service $name" runs "$name" 1
  container=$(cluster ctl "$node" ps -q --filter "name=$name")
  namespace[$name]=/proc/$(cluster ctl "$node" container inspect --format '{{.State.Pid}}' "$container")/ns/net
  eventually 20 "the import at $name" address "$name" api.east
  api=$(address "$name" api.east)
  eventually 30 "a call from $name" answers "$name" "$api" east-api
done
is "a call by name" "hello from busybox" "$(cluster ctl 2 exec "$container" timeout 20 wget -qO- http://api.east/)"
eventually 30 "a task on the gateway's node" answers far "$(address far web.east)" east-web
from far python3 "$client" echo "$api" || fail "8 MiB did not come back intact after a half-close"
has_no_address far private.east || fail "an unexported service resolves"
is "west's imports" "api,web" "$(west peer ls --format '{{.Imports}}')"

step "repair, and the doctor"
in_app 2 nft delete table ip swarm_peering
eventually 10 "the repair of the rules" in_app 2 nft list table ip swarm_peering
cluster run 3 nft -f - <<<'table inet test { chain input { type filter hook input priority 0; tcp dport 2378 drop; }; }'
refuses "2378/tcp" east doctor
cluster run 3 nft delete table inet test

step "allow lists and exports apply to open connections"
hold far "$api"
east service update -d --allow-from far,near@west:80 api >/dev/null
was_reset 10 "the end of a connection that the list no longer allows"
is_reset far "$api" || fail "a rule for a local service admits a peer's service of that name"
is "a listed caller" east-api "$(get near "$api")"
east service update -d --label-rm com.swarmd.allow.from --label-rm com.swarmd.export api >/dev/null
is_reset near "$api" || fail "a service that is no longer exported is reachable"
eventually 10 "the end of the import" has_no_address near api.east
east service update -d --export '*' api >/dev/null
eventually 10 "the import's return" address far api.east
api=$(address far api.east)

step "a share of the connections, while east sends all of its own back"
web=$(address far web)
refuses "would bypass it" west service update -d --peer-share east:30% --lb-policy source-hash web
west service update -d --peer-share eats:30% web 2>&1 | finds "nothing to eats" || fail "no warning of an unknown peer"
east service update -d --peer-share west:100% web >/dev/null
west service update -d --peer-share east:30% web >/dev/null
# Sooner than the periodic repair of the rules.
began=$SECONDS
eventually 20 "the worker's rules" in_app 2 nft list chain ip swarm_peering shares
((SECONDS - began < 15)) || fail "a new share took $((SECONDS - began)) s"
for caller in near far; do eventually 20 "the share of $caller" is_split $caller; done
is "the listed share" "web 30% (active)" "$(west peer ls --format '{{.Shares}}')"
west service update -d --peer-share east:100% --allow-from far web >/dev/null
eventually 20 "the whole share" is_all far east-web
near_shares() { in_app 1 nft list table ip swarm_peering | finds '<= 9999'; }
eventually 20 "the whole share on the manager" near_shares
eventually 20 "the refusal of an unlisted caller" is_reset near "$web"
west service update -d --allow-to internet far >/dev/null
eventually 20 "local answers under an egress list" is_all far west-web
west service update -d --label-rm com.swarmd.allow.to far >/dev/null
eventually 20 "the share without that list" answers far "$web" east-web
east service scale -d web=0 >/dev/null
spread far >/dev/null || fail "a connection failed while the peer's task stopped"
eventually 20 "the state without a task" share_is "100% (no ready task)"
eventually 10 "the worker's share without a task" ratio_is 0
east service scale -d web=1 >/dev/null
eventually 30 "the share's return" answers far "$web" east-web
cluster cut 2 3
is "the servers while only the worker is cut off" "50 west-web" "$(spread far)"
ratio_is 0 || fail "the worker still reports its share"
cluster heal 2 3
eventually 20 "the worker's probe" ratio_is 1

step "a lost link, during which east replaces its root CA"
before=$(pids)
root_ends() {
  curl -s --unix-socket "$CLUSTER_DIR/n$1/swarmd.sock" http://engine/swarmd/expiries |
    jq -r --arg kind "$2" '.Expiries[] | select(.Kind == $kind) | .ExpiresAt'
}
knows_root() { [ "$(root_ends 1 peer-root)" = "$(root_ends 3 swarm-root)" ]; }
knows_root || fail "west does not list the end of east's root"
between_swarms cut
east swarm ca --rotate -q >/dev/null
eventually 30 "the link's failure" state_is west down
eventually 10 "the share's state" share_is "100% (peer down)"
eventually 10 "the worker's share without a link" ratio_is 0
refuses "the link to peer east is down" west doctor
is "the import's address without a link" "$api" "$(address far api.east)"
is_reset far "$api" || fail "a call over the lost link was not reset"
is "a local call without a link" west-web "$(get far "$web")"
is "west's containers" "$before" "$(pids)"
is "east's nodes" "Ready Ready" "$(east node ls --format '{{.Status}}' | xargs)"
between_swarms heal
for swarm in west east; do eventually 30 "the return of $swarm's link" state_is $swarm up; done
eventually 20 "a call under the new root" answers far "$api" east-api
eventually 20 "the end of the new root in west's list" knows_root

step "a restarted worker"
eventually 20 "the share after the outage" answers far "$web" east-web
cluster stop 2
is "the servers while the worker's daemon is stopped" "50 west-web" "$(spread far)"
cluster start 2 >/dev/null
eventually 30 "a call from the restarted worker" answers far "$api" east-api
eventually 20 "the share after the restart" answers far "$web" east-web

step "failover"
west service update -d --peer-share east:1% --label-rm com.swarmd.failover --replicas 0 web >/dev/null
eventually 20 "a small share without local tasks" is_all far east-web
west service update -d --label-rm com.swarmd.peer.share --failover east web >/dev/null
eventually 20 "the twin's answer" answers far "$web" east-web
hold far "$web"
west service update -d --allow-to internet,peers:81 far >/dev/null
was_reset 20 "the end of a connection that the caller's list no longer allows"
is_reset far "$web" || fail "a failover took its caller past its egress list"
west service update -d --allow-to peers:80 far >/dev/null
eventually 20 "the twin's answer for a list with peers" answers far "$web" east-web
west service update -d --label-rm com.swarmd.allow.to far >/dev/null
east service scale -d web=0 >/dev/null
eventually 20 "the refusal when both are empty" is_reset far "$web"
west service scale -d web=1 >/dev/null
eventually 30 "the local task's answer" answers far "$web" west-web

step "removal"
hold far "$api"
is "the output of peer rm" west "$(east peer rm west 2>&1)"
is_reset near "$api" || fail "a removed peer still reaches the service"
was_reset 3 "the end of the removed peer's connection"
state_is west removed || fail "west was not told of its removal"
eventually 10 "the end of the imports" has_no_address far api.east
west peer rm east >/dev/null
for node in 1 2 3 4; do eventually 10 "the closing of node $node's port" is_closed $node; done
eventually 10 "the removal of the rules" has_no_rules 2
is "a local call afterwards" west-web "$(get far "$web")"
east audit | finds 'peer.remove' || fail "the audit log lacks the removal"
step "done"
