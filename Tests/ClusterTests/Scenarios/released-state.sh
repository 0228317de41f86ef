# A daemon of this tree starts on the data directory of the last release, as after an upgrade and a reboot.
# `Scripts/upgrade-test --write-fixture` recorded it. Its keys protect nothing.
source "$(dirname "$0")/common.sh"
# shellcheck source=../../../Scripts/upgrade-test.d/objects.sh
source "$root/Scripts/upgrade-test.d/objects.sh"
fixture=$root/Tests/ClusterTests/Scenarios/released-state data=$CLUSTER_DIR/n1/data

# Only the image is kept of the new node.
cluster up 1 >/dev/null
cluster kill 1
find "$data" -mindepth 1 -maxdepth 1 ! -name containerd -exec rm -r {} +
tar -C "$data" -xf "$fixture/data.tar.gz"
# Whatever today's date, the daemon's clock is a year after the recording: the node's certificate has expired, and the
# CA's has not.
"$(command -v clang || command -v cc)" -shared -fPIC -o "$CLUSTER_DIR/clock.so" "$root/Scripts/trials.d/shifted-clock.c"
recorded=$(date -d "$(jq -r .swarm.CreatedAt "$fixture/objects.json")" +%s)
DAEMON_WRAP="env LD_PRELOAD=$CLUSTER_DIR/clock.so CLOCK_SHIFT=$((recorded + 365 * 86400 - $(date +%s)))" cluster start 1

eventually 30 "the manager to serve its state" ctl node ls
describe_objects 1 >"$CLUSTER_DIR/objects.json"
is "changed objects" "" "$(changed_values "$fixture/objects.json" "$CLUSTER_DIR/objects.json")"
is "the standalone container's log" "single started" "$(ctl logs single)"
is "its volume" note "$(cat "$(ctl volume inspect --format '{{.Mountpoint}}' notes)/text")"

has_both_rows() { [ "$(in_service 1 store cat /data/rows | xargs)" = "row row" ]; }
eventually 60 "a new task with the old volume" has_both_rows
is "the secret" "throw-away password" "$(in_service 1 store cat /run/secrets/password)"
is "the config" colour=blue "$(in_service 1 store cat /settings)"
is "log lines of the old and the new task" 2 "$(ctl service logs store | grep -c 'store started')"
eventually 30 "the stack's port" serves http://198.18.0.11:8081 "release 2"
ctl stack diff shop 1 2 | finds '^~ service' || fail "the stack's revisions do not differ"
is "the feature level of the upgraded swarm" 5 "$(ctl swarm features --format '{{.Level}}')"

# A file of a newer release stops the daemon before it changes anything.
swarmd=$(readlink "/proc/$(<"$CLUSTER_DIR/n1/swarmd.pid")/exe")
cluster stop 1
is "the format of node.json" "$(<"$data/format-version")" "$(jq .formatVersion "$data/swarm/node.json")"
sed -i -E 's/"formatVersion":[0-9]+/"formatVersion":99/' "$data/swarm/node.json"
checksums() { find "$data/swarm" -type f -exec sha256sum {} + | sort; }
before=$(checksums)
! message=$(on_host 1 timeout 60 "$swarmd" --data-dir "$data" 2>&1) || fail "the daemon accepted a newer release's data"
finds 'node.json: a newer release of swarmd wrote it in format 99' <<<"$message" || fail "the refusal: $message"
is "files after the refusal" "$before" "$(checksums)"
