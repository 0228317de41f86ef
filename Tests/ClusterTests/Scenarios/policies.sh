#!/usr/bin/env bash
# Balancing policies from label to kernel, on two nodes. LinuxNetworkTests/PolicyTests counts the finer shares.
# shellcheck source=Tests/ClusterTests/Scenarios/common.sh
source "$(dirname "$0")/common.sh"
cluster up 2 --managers 1 >/dev/null
ctl network create -d overlay app >/dev/null
ctl service create -q --name web --mode global --network app -p 8080:80 --stop-grace-period 0s busybox:latest \
  sh -c "$who" >/dev/null
ctl service create -q --name box --network app --constraint node.role==manager --stop-grace-period 0s busybox:latest \
  sleep 10000 >/dev/null
tasks=$(ctl service ps -q web | sort)
vip=$(ask box.1 web)
own=$(ctl ps -q --filter name=web)

# published NODE COUNT, internal COUNT: the task that answered each new connection, or curl's error number.
fetch() { "$@" -sS -m 10 -H 'Connection: close' 2>&1 | sed -E 's/^curl: \(([0-9]+)\).*/error-\1/; s/ .*//' || true; }
published() { fetch cluster client curl "http://198.18.0.1$1:8080/cgi-bin/who?[1-$2]"; }
internal() { fetch cluster enter 1 box.1 curl "http://$vip/cgi-bin/who?[1-$1]"; }
# gives EXPECTED CMD...: the distinct answers are EXPECTED. gives_n: there are N tasks among them and no error.
gives() { [ "$("${@:2}" | sort -u | xargs)" = "$1" ]; }
gives_n() { local all; all=$("${@:2}" | sort -u); [[ $all != *error* ]] && [ "$(wc -l <<<"$all")" = "$1" ]; }
update() { ctl service update -d "$@" web >/dev/null; }
for node in 1 2; do eventually 30 "both tasks through node $node" gives_n 2 published $node 4; done
other=$(published 1 4 | grep -v "$own" | sort -u)

echo "== prefer-local"
update --lb-policy prefer-local
eventually 20 "node 1's own task at its port" gives "$own" published 1 10
eventually 20 "node 2's own task at its port" gives "$other" published 2 10
is "the tasks behind the VIP" "$own" "$(internal 10 | sort -u)"

echo "== source-hash, set by the stock client"
docker service update -d --label-add com.swarmd.lb.policy=source-hash web >/dev/null
both_nodes() { published 1 10; published 2 10; }
eventually 20 "one task for one client on both nodes" gives_n 1 both_nodes
gives_n 1 internal 10 || fail "one client reached several tasks through the VIP"

echo "== client subnets and addresses"
update --lb-policy round-robin --publish-from 192.0.2.0/24
eventually 20 "a refusal of other clients" gives error-7 both_nodes
gives_n 2 internal 4 || fail "publish.from changed the VIP"
update --label-rm com.swarmd.publish.from --publish-address 198.18.0.12
eventually 20 "an answer on the chosen address" gives_n 2 published 2 4
eventually 20 "a refusal on another address" gives error-7 published 1 2

echo "== rate limit"
update --label-rm com.swarmd.publish.address --lb-rate-limit 4/h
eventually 20 "node 1's port to open" gives_n 1 published 1 1
is "connections that the published port let through" 3 "$(published 1 10 | grep -vc error-7)"
is "connections that the VIP let through" 4 "$(internal 10 | grep -vc error-7)"

echo "== faults"
update --label-rm com.swarmd.lb.rate-limit
eventually 20 "the limit to go" gives_n 2 both_nodes
update --fault-reset 100% --fault-for 1h
eventually 20 "resets" gives error-7 both_nodes
is "answers through the VIP" error-7 "$(internal 2 | sort -u)"

echo "== bad input changes nothing"
version=$(ctl service inspect -f '{{.Version.Index}}' web)
refused() {
  local out
  if out=$("${@:2}" 2>&1) || [[ $out != *"$1"* ]]; then fail "expected '$1' from ${*:2}, found '$out'"; fi
}
refused "from 0% to 100%" docker service update -d --label-add com.swarmd.fault.drop=101% web
refused "more than 100%" ctl service update -d --fault-drop 1% web
refused "out of order" docker service update -d --label-add com.swarmd.canary.steps=50%:1m,5%:1m web
refused "dnsrr" ctl service create -d --name rr --endpoint-mode dnsrr --lb-policy source-hash busybox:latest true
is "the service's version" "$version" "$(ctl service inspect -f '{{.Version.Index}}' web)"
is "the services" "box web" "$(ctl service ls --format '{{.Name}}' | sort | xargs)"
is "the tasks, which no policy replaces" "$tasks" "$(ctl service ps -q --filter desired-state=running web | sort)"
is_consistent 1

echo "== faults end by themselves, also without the daemon"
update --fault-for 3s
# The label after it shows that node 2 has the shorter fault.
update --publish-from 198.18.0.0/24
has_subnet() { cluster run 2 nft list table inet swarmd | finds 198.18.0.0/24; }
eventually 20 "node 2 to have the last change" has_subnet
cluster stop 2
eventually 20 "the faults to end" gives_n 1 published 2 1
