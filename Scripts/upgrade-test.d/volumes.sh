# Tracked volumes with their copies, targets and snapshots, as release 0.3 has them. Source it after extensions.sh.
# shellcheck disable=SC2154
repository=$CLUSTER_DIR/repository

# link_repository NODE: the target's address is stored, so it must be the same in every test cluster.
link_repository() {
  mkdir -p "$repository"
  on_host "$1" ln -sfn "$repository" /run/repository
}
# await_volume NAME CONDITION
await_volume() { eventually 60 "volume $1: $2" reports "/swarmd/volumes?name=$1" ".Volumes[0] | $2"; }
volume_verb() { timeout 300 "$root/Scripts/cluster" ctl 1 volume "$@" </dev/null >/dev/null; }
has_entries() { [ "$(in_service 1 ledger cat /data/entries | xargs)" = "$1" ]; }
await_entries() { eventually 60 "the entries '$1' in the volume ledger" has_entries "$1"; }

# `ledger` moves from node 3 to node 1, and `stranded` stays there.
create_volumes() {
  local name
  for name in ledger stranded; do
    create_service $name --constraint node.hostname==node3 --mount source=$name,target=/data --update-monitor 1ms \
      --health-http 80/index.html --health-interval 1s --reschedule-after 1m
    await_volume $name '.State == "ok" and .Users[0].Running'
  done
  in_service 3 ledger sh -c 'echo saved >/data/entries'
  ctl service update --detach --constraint-rm node.hostname==node3 --constraint-add node.hostname==node1 ledger
  await_entries saved

  volume_verb target add --password-file "$credentials/passphrase" offsite /run/repository
  ctl service update --detach --backup-target offsite --backup-keep 10 --backup-schedule '@every 3s' ledger
  await_volume ledger '.LastBackup != null'
  ctl service update --detach --label-rm com.swarmd.backup.schedule ledger
  await_volume ledger '.Operation == null'
  volume_verb backup ledger
  refuses '(status|code) 3' volume_verb backup --mode command --command 'exit 3' ledger
  in_service 1 ledger sh -c 'echo replaced >>/data/entries'
  volume_verb restore ledger
  await_entries saved
  in_service 1 ledger sh -c 'echo current >>/data/entries'
}

# describe_volumes NODE: like describe_objects.
describe_volumes() {
  {
    api "$1" /swarmd/volume-settings | jq '{volumeSettings: .}'
    api "$1" /swarmd/backup-targets | jq '{targets: .}'
    api "$1" /swarmd/volumes | jq '.Volumes | map(select(.Generation)) | {
      trackedVolumes: map({Name, Stack, Node, NodeID, Generation, OnLoss, LastBackup, FailedBackup}) | INDEX(.Name),
      oldCopies: map(.OldCopies[] | {ID, Node, Generation, SetAsideAt, ExpiresAt}) | INDEX(.ID)}'
    api "$1" /swarmd/volumes/ledger/backups | jq '{snapshots: .}'
  } | jq -sS add
}

check_snapshot() {
  volume_verb restore --node node1 ledger
  await_entries saved
}
# The current data, an old copy and a snapshot each have their content. This changes the volume.
check_copies() {
  await_entries "saved current"
  volume_verb restore ledger --copy \
    "$(api 1 '/swarmd/volumes?name=ledger' | jq -r '.Volumes[0].OldCopies[] | select(.Node == "node1").ID')"
  await_entries "saved replaced"
  check_snapshot
}
