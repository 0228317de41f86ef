# shellcheck shell=bash disable=SC2154,SC2034
# Volumes outlive their swarm. This part leaves node 1 as the only manager, so it comes last.
keeper ledger ledger --constraint node.hostname==node1
add_target local "$repository"
await_starts ledger 1
succeeds volume backup --target local ledger
ctl network create --driver overlay unpruned >/dev/null
ctl node demote node2 node3 >/dev/null
is_only_manager() { [ "$(ctl node ls --format '{{.ManagerStatus}}' | xargs)" = Leader ]; }
eventually 30 "one manager" is_only_manager
is_worker() { [ "$(api 3 /info | jq .Swarm.ControlAvailable)" = false ]; }
eventually 30 "node 3 to be a worker" is_worker
cluster ctl 3 network prune --force >/dev/null || fail "a former manager cannot prune its networks"

echo "a restore in a new swarm"
former=$(api 3 /info | jq -r .Swarm.NodeID)
cluster ctl 3 swarm leave --force >/dev/null
ctl node rm --force "$former" >/dev/null
cluster ctl 3 swarm init --advertise-addr 198.18.0.13 >/dev/null
(
  manager=3
  add_target found "$repository"
  succeeds volume restore --target found ledger
  keeper ledger ledger
  await_starts ledger "1 3"
)
cluster ctl 3 swarm leave --force >/dev/null

echo "swarm restore on the same machine, from the backup in the target"
passphrase=(--passphrase-file "$RESTIC_PASSWORD_FILE")
succeeds swarm backup --target local "${passphrase[@]}"
bare_restic dump --tag swarm-state latest /swarm.backup >"$CLUSTER_DIR/swarm.backup"
former=$(volume ledger .NodeID)
ctl swarm leave --force >/dev/null
succeeds swarm restore "$CLUSTER_DIR/swarm.backup" --advertise-addr 198.18.0.11 "${passphrase[@]}"
await_volume ledger ".NodeID == $(api 1 /info | jq .Swarm.NodeID) and .NodeID != \"$former\""
await_starts ledger "1 1"

echo "the other swarm's copy does not replace this one"
cluster ctl 3 swarm join --token "$(ctl swarm join-token -q worker)" 198.18.0.11:2377 >/dev/null
await_volume ledger 'any(.OtherCopies[], .OldCopies[]; .Node == "node3")'
await_starts ledger "1 1"
ctl service rm ledger >/dev/null
