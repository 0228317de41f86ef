# A daemon of this tree starts on the data directory of each release, as after an upgrade and a reboot, restores a
# release's backup, and reaches the newest feature level. `Scripts/upgrade-test --write-fixture` recorded them.
# Their keys and tokens protect nothing.
# RELEASES selects among those after 0.1.
source "$(dirname "$0")/common.sh"
# shellcheck source=../../../Scripts/upgrade-test.d/objects.sh
source "$root/Scripts/upgrade-test.d/objects.sh"
# shellcheck source=../../../Scripts/upgrade-test.d/extensions.sh
source "$root/Scripts/upgrade-test.d/extensions.sh"
# shellcheck source=../../../Scripts/upgrade-test.d/volumes.sh
source "$root/Scripts/upgrade-test.d/volumes.sh"
# shellcheck source=../../../Scripts/upgrade-test.d/credentials.sh
source "$root/Scripts/upgrade-test.d/credentials.sh"
# shellcheck source=../../../Scripts/upgrade-test.d/applications.sh
source "$root/Scripts/upgrade-test.d/applications.sh"
# shellcheck source=../../../Scripts/upgrade-test.d/safeguards.sh
source "$root/Scripts/upgrade-test.d/safeguards.sh"
# shellcheck source=../../../Scripts/upgrade-test.d/fixture.sh
source "$root/Scripts/upgrade-test.d/fixture.sh"
recorded=$CLUSTER_DIR/recorded.json floor_level=${release_levels[0.5]}

step() { echo "[$SECONDS s] release $release: $*"; }
# boot [ARCHIVE]: reboots the node with only the image and the archive's files. `hours` and `address` are optional.
boot() {
  local shift
  cluster kill 1
  rm -r "${data:?}"/*
  cp -a "$CLUSTER_DIR/containerd" "$data"
  [ $# = 0 ] || tar -C "$data" -xf "$1"
  # Whatever today's date, the daemon's clock is a year after the recording: the node's certificate has expired, and
  # the CA's has not.
  shift=$(($(date -d "$(jq -r .swarm.CreatedAt "$recorded")" +%s) + ${hours:-366 * 24} * 3600 - $(date +%s)))
  DAEMON_WRAP="env LD_PRELOAD=$CLUSTER_DIR/clock.so CLOCK_SHIFT=$shift" \
    cluster start 1 --address "${address:-198.18.0.11}"
  if has_volumes; then link_repository 1; start_issuer; fi
}
# compare DESCRIBE [FILTER]: that function reports the recorded objects, as the jq filter changes them.
compare() {
  eventually 30 "the manager to serve its state" ctl node ls
  eventually 30 "the migration to record level $floor_level" reports /swarmd/features ".LevelInUse == $floor_level"
  jq "del(.features) | ${2:-.}" "$recorded" >"$CLUSTER_DIR/expected.json"
  "$1" 1 >"$CLUSTER_DIR/found.json"
  is "changed objects" "" "$(changed_values "$CLUSTER_DIR"/{expected,found}.json)"
}

has_rows() { [ "$(in_service 1 store cat /data/rows | xargs)" = "$1" ]; }
shows_upgraded_node() { [ "$(ctl swarm features | awk '$2 == "node1" { print $4 }')" = "$tree_level" ]; }
# check_services ROWS: each task of `store` has added a row to its volume.
check_services() {
  eventually 60 "a new task with '$1' in its volume" has_rows "$1"
  is "the secret" "throw-away password" "$(in_service 1 store cat /run/secrets/password)"
  is "the config" colour=blue "$(in_service 1 store cat /settings)"
  eventually 30 "the stack's port" serves http://198.18.0.11:8081 "release 2"
  ctl stack diff shop 1 2 | finds '^~ service' || fail "the stack's revisions do not differ"
  # A recorded node that is down keeps its level.
  eventually 30 "level $tree_level of the upgraded node" shows_upgraded_node
}
check_node() {
  is "the standalone container's log" "single started" "$(ctl logs single)"
  is "its volume" note "$(cat "$(ctl volume inspect --format '{{.Mountpoint}}' notes)/text")"
  check_services "row row"
  is "log lines of the old and the new task" 2 "$(ctl service logs store | grep -c 'store started')"
}
resolves_import() { ask store api.east | finds -E '^(24[89]|25[01])\.'; }
check_peers_and_slots() {
  eventually 30 "the address of the peer's service" resolves_import
  ctl service update --detach --force sticky >/dev/null
  create_service removed --placement-sticky >/dev/null 2>&1
  eventually 30 "the removed service's slot to return to its node" waits_for_node removed
  eventually 30 "the sticky slot to wait for its node" waits_for_node sticky
}

has_level() { reports /swarmd/features ".Level == $1 and .LevelInUse == $floor_level"; }
has_pending_changes() { reports /swarmd/features '.PendingChanges | length > 0'; }
has_risen_or_asks() { has_level "$tree_level" || has_pending_changes; }
# The swarm reaches this tree's level by itself, or once its pending changes are confirmed. This removes the recorded worker.
check_level() {
  local worker
  worker=$(api 1 /swarmd/features | jq -r '.Nodes[] | select(.Hostname == "node3").ID')
  if [ -n "$worker" ]; then
    has_level "$floor_level" || fail "the levels beside a node of release $release that is down: $(api 1 /swarmd/features)"
    ctl node rm --force "$worker" >/dev/null
  fi
  eventually 60 "level $tree_level, or a pending change" has_risen_or_asks
  if has_pending_changes; then
    api 1 /swarmd/features | jq -r '.PendingChanges[] | "pending: \(.Subject): \(.Text)"'
    has_level "$floor_level" || fail "the levels while changes are pending: $(api 1 /swarmd/features)"
    # The stacks of limited callers lose their access to a cloud's metadata service.
    ! has_safeguards || reports /swarmd/features '[.PendingChanges[].Subject] == ["stack bank", "stack guard"]' ||
      fail "another change is pending for what release $release has created"
    ctl swarm features --confirm >/dev/null
    eventually 30 "level $tree_level after the confirmation" has_level "$tree_level"
  fi
  ! has_pending_changes || fail "changes are pending at level $tree_level: $(api 1 /swarmd/features)"
  eventually 60 "the stack's port at level $tree_level" serves http://198.18.0.11:8081 "release 2"
}

# An expired session is deleted.
without_sessions='del(.tokens[] | select(.Name | startswith("jobs.")))'

open_log() {
  step "every object in the log"
  DAEMON_ARGS=$(tls_flags) boot "$fixture/log.tar.gz"
  cluster run 1 setsid --fork socat -u TCP-LISTEN:5514,bind=127.0.0.1,fork - >"$CLUSTER_DIR/syslog" 2>&1
  start_volume_plugin remote
  compare describe_fixture "$without_sessions"
  check_node
  eventually 60 "the run that was missed during the year" has_succeeded upload 2
  check_extensions
  check_peers_and_slots
  is "the certificate's role" viewer "$(certificate_role)"
  is "the log of the driver local" "local line" "$(ctl logs local-log)"
  is "a container on the local network" "local line" "$(ctl run --rm --network local busybox:latest echo local line)"
  is "the options of two volumes" "size=64k 1" "$(ctl volume inspect scratch remote | jq '.[].Options | .o // .size' | xargs)"
  ctl service runs --logs 1 dump | finds dumped || fail "the log of the recorded run is missing"
  eventually 30 "the buffered log line" finds "buffered line" "$CLUSTER_DIR/syslog"
  has_volumes || return 0
  check_copies
  check_credentials
  await_volume stranded '.State == "lost"'
  has_applications || return 0
  check_applications
  check_application_data
  has_safeguards || return 0
  check_safeguards
  check_safeguard_data
  eventually 30 "a line in the format swarm" finds 'service="leaky".*central line' "$CLUSTER_DIR/syslog"
}

open_snapshot() {
  # A backup holds a snapshot, so what only a running task can show of one is checked once, after the restore.
  step "every object in a snapshot, under autolock"
  hours=1 DAEMON_ARGS=$dashboard_flags boot "$fixture/snapshot.tar.gz"
  start_volume_plugin remote
  refuses unlock ctl node ls
  ctl swarm unlock <"$credentials/unlock-key" >/dev/null
  compare describe_fixture '.swarm.Spec.EncryptionConfig.AutoLockManagers = true'
  with_token deployer whoami >/dev/null || fail "the token is refused"
  is "the dashboard's certificate" "$(tar -xOf "$fixture/snapshot.tar.gz" ./dashboard.pem | openssl x509)" \
    "$(cluster client timeout 30 openssl s_client -connect 198.18.0.11:9000 </dev/null 2>/dev/null | openssl x509)"
  has_volumes || return 0
  check_session
  ctl service logs departed 2>&1 | finds "last words" || fail "the removed task's log is missing"
  has_applications || return 0
  is "the current, the next and the retired identity key" 3 "$(api 1 /swarmd/identity | jq '.Keys | length')"
}

restore_backup() {
  step "the backup"
  boot
  ctl swarm restore "$fixture/swarm.backup" --passphrase-file "$credentials/passphrase" --advertise-addr 198.18.0.11 >/dev/null
  compare describe_fixture "$without_sessions"' | del(.audit, .volumes, .oldCopies, .localNetworks, .containers)
    | .nodes[].Spec.Role = "worker"'
  ctl node rm --force "$(jq -r '.nodes[] | select(.Spec.Role == "manager").ID' "$recorded")" >/dev/null
  if has_volumes; then
    for volume in data bank_files; do eventually 30 "an empty volume $volume" volume_verb start-empty $volume; done
    check_snapshot
    check_credentials
  fi
  check_services row
  check_extensions
  check_peers_and_slots
  if has_applications; then check_applications; fi
  if has_safeguards; then check_safeguards; fi
}

is_walled() { ! cluster client curl -s -m 2 http://198.18.0.11:8081; }
open_behind_firewall() {
  step "a published port that the firewall closes"
  DAEMON_ARGS=$(tls_flags) boot "$fixture/log.tar.gz"
  cluster run 1 iptables -A INPUT -p tcp --dport 8081 -j DROP
  eventually 60 "the port among the pending changes" reports /swarmd/features '.PendingChanges | tostring | contains("8081/tcp")'
  ctl node rm --force node3 >/dev/null
  eventually 60 "the port before the confirmation" serves http://198.18.0.11:8081 "release 2"
  has_level "$floor_level" || fail "the level has risen without a confirmation"
  ctl swarm features --confirm >/dev/null
  eventually 30 "the port to close" is_walled
  cluster run 1 iptables -F INPUT
  eventually 30 "the port to open" serves http://198.18.0.11:8081 "release 2"
}

notes_held_rules() { { ctl doctor || true; } | finds DOCKER-USER; }
open_worker() {
  step "a worker without a manager"
  hours=24 address=198.18.0.13 boot "$fixture/worker.tar.gz"
  worker=$(jq '.nodes[] | select(.Spec.Role == "worker").ID' "$recorded")
  eventually 30 "the worker's identity" reports /info ".Swarm.NodeID == $worker"
  # It listens once it has read agent.db.
  eventually 30 "the worker's port" cluster client busybox nc -w 1 198.18.0.13 2377 -e true
  ! cluster logs 1 | grep "task assignments" || fail "the worker cannot read its assignments"
  has_safeguards || return 0
  cluster run 1 iptables -N DOCKER-USER
  block_in_user_chain 1 8085
  eventually 30 "the worker to hold its rule in DOCKER-USER back" notes_held_rules
  ! jumps_to_user_chain 1 || fail "the rule in DOCKER-USER acts, although nobody has confirmed that"
}

cluster up 1 >/dev/null
import_idle_tunnel
cluster kill 1
mv "$data/containerd" "$CLUSTER_DIR"
"$(command -v clang || command -v cc)" -shared -fPIC -o "$CLUSTER_DIR/clock.so" "$root/Scripts/trials.d/shifted-clock.c"

for release in ${RELEASES:-0.5 0.4 0.3 0.2}; do
  fixture=$fixtures/$release credentials=$fixtures/$release
  zcat "$fixture/objects.json.gz" >"$recorded"
  if has_volumes; then rm -rf "$repository" && mkdir "$repository" && tar -C "$repository" -xf "$fixture/repository.tar.gz"; fi
  for open in open_log open_snapshot restore_backup; do
    $open
    check_level
  done
  if has_safeguards; then open_behind_firewall; fi
  open_worker
done

release=0.1
step "the data directory"
cp "$fixtures/objects.json" "$recorded"
boot "$fixtures/data.tar.gz"
compare describe_objects
check_node
check_level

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
