# shellcheck shell=bash disable=SC2154
# Backups of small volumes to a directory, in every mode, and every way back.
keeper notes notes
keeper timed timed
add_target local "$repository"
node=$(await_home notes)
fill "$(data notes)"
saved=$(manifest "$(data notes)") outside=$(manifest "$CLUSTER_DIR/outside")

echo "the mode stop, and a restore in place, beside an earlier release's snapshot from a clock that was ahead"
ahead=$(echo old | restic --no-cache --repo "$repository" backup --json --stdin --time "$(date -d '1 year' '+%F %T')" \
  --host "$(ctl info --format '{{.Swarm.Cluster.ID}}')" --tag swarmd,volume=notes | jq -r '.snapshot_id // empty')
succeeds volume backup --target local --mode stop notes
await_starts notes "$node $node"
snapshot=$(volume notes .LastBackup.Snapshot)
# The task's links must not lead the restore out of the volume.
rm -r "$(data notes)/private"
ln -s "$CLUSTER_DIR/outside" "$(data notes)/private"
echo later >"$(data notes)/later"
changed=$(manifest "$(data notes)")
succeeds volume restore --target local notes
await_starts notes "$node $node"
is "the restored files" "$saved" "$(manifest "$(data notes)")"
restic --quiet --no-cache --repo "$repository" forget "$ahead"
is "the directory that the links point to" "$outside" "$(manifest "$CLUSTER_DIR/outside")"

echo "the replaced data comes back"
await_volume notes '[.OldCopies[].ExpiresAt] == [null]'
succeeds volume restore --copy "$(volume notes '.OldCopies[0].ID')" notes
await_starts notes "$node $node $node"
is "the files from before the restore" "$changed" "$(manifest "$(data notes)")"

echo "under another name, and with restic alone"
running_task=$(task notes .ID) other=$(next_to "$node")
succeeds volume restore --target local --snapshot "${snapshot:0:8}" --node "node$other" --as second-notes notes
keeper reader second-notes
await_starts second-notes "$node $other"
is "the files under the other name" "$saved" "$(manifest "$(data second-notes)")"
bare_restic restore "$snapshot" --target "$CLUSTER_DIR/alone"
is "the files that restic restores" "$saved" "$(manifest "$CLUSTER_DIR/alone/notes")"

echo "the mode command"
refused 'status 3|code 3' ctl volume backup --target local --mode command --command 'echo half; exit 3' notes
is "the snapshots after a failed command" 1 "$(snapshots notes)"
is "the metric" 1 "$(metric swarmd_volume_backup_failing notes)"
succeeds volume backup --target local --mode command --command 'cat /data/later' notes
bare_restic restore "$(volume notes .LastBackup.Snapshot)" --target "$CLUSTER_DIR/dump"
is "the command's output" later "$(find "$CLUSTER_DIR/dump" -type f -exec cat {} +)"
refused 'without reading' ctl volume verify --command true notes
succeeds volume verify --command 'grep later /backup/dump' notes
is "the task after all that" "$running_task" "$(task notes .ID)"

echo "a schedule, with retention"
await_home timed >/dev/null
succeeds volume backup --target local timed
succeeds service update --detach --label-add com.swarmd.backup.target=local --label-add com.swarmd.backup.keep=1 \
  --label-add 'com.swarmd.backup.schedule=@every 2s' timed
requested=$(bare_restic snapshots --json --tag request=timed | jq -r '.[].short_id')
await_volume timed ".LastBackup.Snapshot != \"$requested\""
await_volume timed ".LastBackup.Snapshot != \"$(volume timed .LastBackup.Snapshot)\""
succeeds service update --detach --label-rm com.swarmd.backup.schedule timed
await_volume timed '.Operation == null'
is "the failure and the warning" "null null" "$(volume timed '"\(.FailedBackup) \(.LastBackup.Warning)"')"
is "the snapshots that are kept, and those of the other volume" "2 2" "$(snapshots timed) $(snapshots notes)"
await_starts timed "$(home timed)"

echo "a deployer's shorter retention waits for an operator, and a pin outlasts it"
deployer=$(ctl token create -q --role deployer backups-deployer)
said=$(as "$deployer" ctl service update --detach --backup-target local --backup-keep 1 notes 2>&1)
[[ $said == *confirm-retention*"would remove"* ]] || fail "the shorter retention: $said"
refused 'right|role' as "$deployer" ctl volume confirm-retention notes
succeeds volume confirm-retention notes
succeeds volume pin --snapshot "$requested" timed
succeeds volume backup timed
ctl volume backups timed | finds "^$requested .*pinned" || fail "the pinned snapshot: $(ctl volume backups timed)"
said=$(as "$deployer" ctl volume backup timed 2>&1)
[[ $said == *"extra backup"* ]] || fail "a deployer's second backup of the day: $said"
is "the snapshots with the mark" 1 \
  "$(bare_restic snapshots --json --tag volume=timed | jq '[.[].tags[] | select(startswith("extra="))] | length')"
is "the pinned, scheduled, counted and extra snapshots" 4 "$(snapshots timed)"
ctl token rm backups-deployer >/dev/null
ctl service rm notes reader timed >/dev/null
