# shellcheck shell=bash disable=SC2154
# Each fault gives an error, and the task goes on with its data.
keeper steady steady --constraint node.hostname!=node1
add_target local "$repository"
node=$(await_home steady)
other=$((5 - node))
head -c 8M /dev/urandom >"$(data steady)/random"
running_task=$(task steady .ID)
is_untouched() {
  await_starts steady "$node"
  is "the task after $1" "$running_task" "$(task steady .ID)"
  is "the files after $1" "$files" "$(manifest "$(data steady)")"
}
files=$(manifest "$(data steady)")

echo "a full destination"
full=$CLUSTER_DIR/n$other/data/volumes
mkdir -p "$full"
on_host $other mount -t tmpfs -o size=4m,mode=755 tmpfs "$full"
refused 'space' ctl volume move --node node$other steady
on_host $other umount --lazy "$full"
is_untouched "a full destination"

echo "the daemon is killed during a pause"
# Comparing a large hole keeps the task frozen for long enough, and takes no room.
truncate --size 200M "$(data steady)/hole"
pid=$(task steady .Status.ContainerStatus.PID)
freezer=/sys/fs/cgroup/freezer$(sed -n 's/^[0-9]*:freezer://p' "/proc/$pid/cgroup")/freezer.state
[ -e "$freezer" ] || freezer=/sys/fs/cgroup$(sed -n 's/^0:://p' "/proc/$pid/cgroup")/cgroup.freeze
is_thawed() { [[ $(<"$freezer") =~ ^(THAWED|0)$ ]]; }
daemon=$(<"$CLUSTER_DIR/n$node/swarmd.pid")
timeout 120 python3 -c '
import os, pathlib, sys, time
while pathlib.Path(sys.argv[1]).read_text() not in ("FROZEN\n", "1\n"):
    time.sleep(0.002)
os.kill(int(sys.argv[2]), 9)' "$freezer" "$daemon" &
killer=$!
succeeds volume backup --detach --target local steady
wait $killer || fail "the backup never froze the task: $(volume steady tojson)"
eventually 10 "the daemon's end" test ! -e "/proc/$daemon"
eventually 10 "the task to be thawed without its daemon" is_thawed
rm "$(data steady "$node")/hole"
cluster start "$node" >/dev/null
await_healthy
await_volume steady '.Operation == null'
is_thawed || fail "the restarted daemon left the task frozen"
is_untouched "a crash during a pause"
volume_is steady '.LastBackup != null' || succeeds volume backup --target local steady

echo "a damaged snapshot"
cp -a "$repository" "$CLUSTER_DIR/damaged"
# Only the random file fills a pack of this size.
pack=$(find "$CLUSTER_DIR/damaged/data" -type f -size +3M -print -quit)
dd if=/dev/zero of="$pack" bs=4k seek=1 count=1 conv=notrunc status=none
add_target spare "$CLUSTER_DIR/damaged"
refused '[Rr]estor.* failed' ctl volume restore --target spare steady

echo "a wrong password, and a target that does not answer"
echo wrong >"$CLUSTER_DIR/wrong-password"
refused password ctl volume target add --password-file "$CLUSTER_DIR/wrong-password" bad "$repository"
refused 'refused|reach' ctl volume target add --password-file "$RESTIC_PASSWORD_FILE" bad s3:http://198.18.0.200:9/bucket
refused 'target bad' ctl volume backup --target bad steady
is_untouched "a damaged snapshot"
for secret in "$AWS_SECRET_ACCESS_KEY" "$(<"$RESTIC_PASSWORD_FILE")"; do
  ! { cat "$CLUSTER_DIR"/n?/log; api 1 /swarmd/audit; api 1 /swarmd/volumes; } | finds -F "$secret" ||
    fail "a log or a status shows '$secret'"
done
ctl service rm steady >/dev/null
