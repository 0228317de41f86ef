# shellcheck shell=bash disable=SC2154
# A stack's verdicts, its verification through a crash, its restore, and volumes that fill most of their disk.
add_target local "$repository"
cat >"$CLUSTER_DIR/wiki.yml" <<'YAML'
services:
  app:
    image: busybox:latest
    command: [sh, -c, "echo 1 >>/data/starts; echo 1 >>/files/starts; exec sleep 100000"]
    healthcheck: {test: "test -s /files/starts", interval: 1s}
    stop_signal: SIGKILL
    volumes: ["data:/data", "files:/files", /cache]
    deploy:
      placement: {constraints: [node.hostname==node3]}
      labels: {com.swarmd.backup.target: local, com.swarmd.backup.schedule: "0 0 29 2 *"}
volumes: {data: {}, files: {}}
YAML
said=$(ctl stack plan -c "$CLUSTER_DIR/wiki.yml" --resolve-image never wiki 2>&1 || true)
for line in 'wiki_data .*follows its task' '/cache .*follows its task'; do
  finds "$line" <<<"$said" || fail "the plan lacks '$line': $said"
done
! finds 'at /cache is not backed up' <<<"$said" || fail "the plan warns of a volume that nothing has written to: $said"
succeeds stack deploy -c "$CLUSTER_DIR/wiki.yml" --resolve-image never wiki
await_starts wiki_files 1

echo "a volume that was taken to another disk, and a backup without staging"
fill "$(data wiki_data)"
saved=$(manifest "$(data wiki_data)")
mv "$(data wiki_files)" "$CLUSTER_DIR/larger"
ln -s "$CLUSTER_DIR/larger" "$(data wiki_files)"
succeeds volume backup --no-staging wiki_data
is "the first passes that are left" 0 "$(bare_restic snapshots --json --tag swarmd-preliminary | jq length)"
ctl volume target show local | finds -E 'wiki +wiki_files +1 ' || fail "the target: $(ctl volume target show local)"
succeeds volume pin --snapshot latest wiki_data
ctl volume backups wiki_files | finds pinned || fail "a pin has left out the backup's other volume"

echo "a verification has no network, and leaves nothing after a crash"
trials() { cluster ctl 3 ps --all --quiet --filter name=swarmd-verify; }
is_on_trial() { cluster ctl 3 exec "$(trials)" test -e /data/touched; }
is_clean() { [ -z "$(trials; ls "$CLUSTER_DIR/n3/data/volumes/.copies/backups")" ]; }
succeeds volume verify --detach --command 'touch /data/touched; false' wiki_data
eventually 60 "the verification's container" is_on_trial
is "its routes" "" "$(cluster ctl 3 exec "$(trials)" ip route)"
keeper bystander bystander --constraint node.hostname==node3
await_home bystander >/dev/null
succeeds volume backup --target local bystander
succeeds volume verify --command true bystander
volume_is wiki_data '.Verification != null' || fail "a verification has waited for another stack's"
succeeds service rm bystander
daemon=$(<"$CLUSTER_DIR/n3/swarmd.pid")
kill -9 "$daemon"
eventually 10 "the daemon's end" test ! -e "/proc/$daemon"
cluster start 3 >/dev/null
await_healthy
ctl volume cancel wiki_data >/dev/null || volume_is wiki_data '.Verification == null'
eventually 60 "the verification's clean-up" is_clean
is "the live files" "$saved" "$(manifest "$(data wiki_data)")"
succeeds service update --detach --backup-verify '@every 2s' wiki_app
await_volume wiki_files '.LastVerification.Check == "health"'
succeeds service update --detach --backup-verify '' wiki_app

echo "the whole stack comes back"
rm "$(data wiki_data)/hard" "$(data wiki_files)/starts"
echo 9 >"$(data wiki_files)/starts"
succeeds volume restore --stack wiki
await_starts wiki_files "1 1"
is "the restored files" "$saved" "$(manifest "$(data wiki_data)")"
succeeds stack rm wiki

echo "reflinks need no room for a copy"
disk=$CLUSTER_DIR/n2/data/volumes
mkdir -p "$disk"
truncate --size 400M "$CLUSTER_DIR/xfs"
mkfs.xfs -q "$CLUSTER_DIR/xfs"
if on_host 2 mount -o loop "$CLUSTER_DIR/xfs" "$disk"; then
  keeper large large --constraint node.hostname==node2
  await_volume large '.State == "ok" and .Users[0].Running'
  seen=/proc/$(<"$CLUSTER_DIR/n2/holder.pid")/root$disk
  fill "$seen/large/_data"
  head -c 30M /dev/zero >"$seen/large/_data/zeros"
  fallocate --length $(($(on_host 2 df --output=avail -B1 "$disk" | tail -1) - (35 << 20))) "$seen/.filler"
  succeeds volume backup --target local large
  bare_restic restore "$(volume large .LastBackup.Snapshot)" --target "$CLUSTER_DIR/cloned"
  is "the cloned files" "$(manifest "$seen/large/_data")" "$(manifest "$CLUSTER_DIR/cloned/large")"
  ctl service rm large >/dev/null
  remove_volume large
  on_host 2 umount --lazy "$disk"
else
  skip "a backup with reflinks" "this kernel cannot mount XFS"
fi
