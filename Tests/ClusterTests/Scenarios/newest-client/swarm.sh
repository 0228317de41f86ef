# The verbs of `swarm` and `node`. Node 2 has a swarm of its own, then joins node 1's, and leaves it.
# shellcheck shell=bash disable=SC2034,SC2154 # newest-client.sh reads `on`, and defines `work`.
on=2
shows 'is now a manager' swarm init --advertise-addr 198.18.0.12 --default-addr-pool 10.20.0.0/16 \
  --default-addr-pool-mask-length 26 --data-path-port 4790 --availability drain --task-history-limit 2
shows 'Default Address Pool: 10.20.0.0/16' system info
prints '[10.20.0.0/16] 26 4790' system info \
  --format '{{with .Swarm.Cluster}}{{.DefaultAddrPool}} {{.SubnetSize}} {{.DataPathPort}}{{end}}'
shows SWMKEY-1- swarm update --autolock --cert-expiry 48h --dispatcher-heartbeat 6s
shows SWMKEY-1- swarm unlock-key --rotate
shows '^SWMKEY-1-' swarm unlock-key --quiet
key=$(<"$work/out")
eventually 10 "sealed keys" grep 'SWARM SEALED KEYS' "$CLUSTER_DIR/n2/data/swarm/certificates/swarm-node.pem"
cluster stop 2 TERM
cluster start 2
shows 'Swarm: locked' system info
succeeds swarm unlock <<<"$key"
eventually 20 "the unlocked manager" run node ls
shows 'BEGIN CERTIFICATE' swarm ca
cp "$work/out" "$work/root"
succeeds swarm ca --rotate --quiet
succeeds swarm ca
! cmp -s "$work/out" "$work/root" || fail "the root certificate was not rotated"
shows 'left the swarm' swarm leave --force

on=1
shows 'docker swarm join --token SWMTKN-1-.* 198.18.0.11:2377' swarm join-token manager
shows '^SWMTKN-1-' swarm join-token --rotate --quiet worker
on=2 shows 'as a worker' swarm join --token "$(<"$work/out")" --advertise-addr 198.18.0.12 198.18.0.11:2377
node_is() { [ "$(docker node ls --filter name=node2 --format '{{.Status}} {{.ManagerStatus}}')" = "$1" ]; }
eventually 20 "the new worker" node_is 'Ready '
shows node2 node update --label-add disk=ssd --availability pause node2
lists 'node2.*Pause|Pause.*node2' node ls
prints node2 node ls --filter node.label=disk=ssd --filter role=Worker --format '{{.Hostname}}'
inspects node2 node
shows promoted node promote node2
eventually 20 "the new manager" node_is 'Ready Reachable'
shows demoted node demote node2
eventually 20 "the demoted manager" node_is 'Ready '
is_worker() { [ "$(cluster docker 2 info --format '{{.Swarm.ControlAvailable}}')" = false ]; }
eventually 20 "node 2 to know of its demotion" is_worker
on=2 shows 'left the swarm' swarm leave
shows node2 node rm --force node2
