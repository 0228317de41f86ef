# The second half of `Scripts/upgrade-test --write-fixture`: records what the only manager of a swarm stores.
# shellcheck disable=SC2154
source Scripts/upgrade-test.d/fixture.sh
# The kind of each `ResourcePayload`. A dash marks requests to the leader, and `VolumeSurvey`, which lasts for a restore.
declare -A payload_kinds=([AccessToken]=token [BackupTarget]=backup-target [ClientCertificateRole]=certificate-role
  [DisabledEdge]=edge-service [EdgeCertificate]=edge-certificate [EdgeSettings]=edge [FeatureUse]=feature-level
  [IdentityKeys]=identity-keys [IdentityProvider]=identity-provider [ImagePolicy]=image-policy
  [PeerCrossSignature]=peer-cross-signature [PeerRecord]=peer [PersistedFile]=persisted-file [Provider]=identity-provider
  [Record]=removed-slots [RouteRefusals]=edge-refusals [StackPolicy]=stack-policy [TrackedVolume]=volume
  [VolumeOperation]=volume-operation
  [JobCommand]=- [PlacementRequest]=- [QuarantineRequest]=- [ScalingStep]=- [VolumeCommand]=- [VolumeSurvey]=-)
# The kinds that the release's source declares, and that its fixture must therefore hold.
resource_kinds=()
require_commit "$commit"
payloads=$(git grep -ohP '(struct|enum|class|extension) \K[\w.]+(?=:[^{]*\bResourcePayload\b)' "$commit" -- 'Sources/*.swift')
for payload in $payloads; do
  [ -n "${payload_kinds[$payload]:-}" ] ||
    die "release $release has the payload $payload. Create one in Scripts/upgrade-test.d, and add it to payload_kinds."
  [ "${payload_kinds[$payload]}" = - ] || resource_kinds+=("${payload_kinds[$payload]}")
done
# Optional fields that only some steps set.
stored_fields=(AccountKey RetiredValues RestoreID ImposedRules PartnerID AssignedRole IngressLast usesStaging batch confirmed
  RestoredAt issuedAt ReturnedAt PublishAddresses ExemptStack ChecksCallers LimitsFailover OmitsShortName EgressQuarantine
  DefaultLogDriver Independent Warning previous-outcome lossDelay keptUntil primarySince isBehind clones countedAt includesThis
  isOfMember requesterStack isByAdmin)

# containerd's own files, with the image, are left out for their size.
archive() { tar -C "$data" --exclude ./containerd --exclude ./restic-cache --sort name -c . | gzip -9n; }

back_up() { ctl swarm backup "$output/swarm.backup" --passphrase-file "$credentials/passphrase"; }
backup_holds() { backup_content "$output/swarm.backup" | finds -aF "$1"; }
# In the packed encoding, a tag and a length precede the kind, and the next key's length follows it.
backup_holds_kind() { backup_content "$output/swarm.backup" | LC_ALL=C finds -azP "(?s)\\x04Kind\\x06.$1\\x04Name"; }
has_stored() { back_up && backup_holds "$1"; }
has_cross_signature() { back_up && backup_holds_kind peer-cross-signature; }
snapshots() { find "$data/swarm" -name 'raft.db-snapshot-*' | sort; }
has_one_new_snapshot() { [[ $(snapshots) != "$1" && $(snapshots | wc -l) = 1 ]]; }

# A swarm that has been restored has an ID for that.
restore_swarm() {
  local former
  former=$(ctl node ls --quiet)
  ctl swarm backup "$CLUSTER_DIR/empty.backup" --passphrase-file "$credentials/passphrase"
  ctl swarm leave --force
  ctl swarm restore "$CLUSTER_DIR/empty.backup" --passphrase-file "$credentials/passphrase" --advertise-addr 198.18.0.11
  eventually 30 "the removal of the former node" ctl node rm --force "$former"
}

# For the fields of levels 12 to 16 in a worker's assignments.
create_member() {
  create_service member --constraint node.hostname==node3 --publish 8085:80 --primary-http 80/index.html --fence-after 1h \
    --container-identity --allow-to internet:443 --placement-priority -1
  program='exec sleep 1000000' create_service member-proxy --sidecar-of member
  eventually 60 "the worker's sidecar" runs member-proxy 1
  eventually 60 "the worker's primary" reports /tasks 'any(.Status.Role == "primary")'
}

# The volumes of members that never had a primary are kept once node 3 is down. Node 3 is to get a clone of `cloned`.
create_member_volumes() {
  create_service members --replicas 2 --constraint node.hostname==node3 --mount 'source=member{{.Task.Slot}},target=/data' \
    --primary-http 80/absent --volume-on-loss start-empty
  create_service cloned --constraint node.hostname==node1 --mount source=cloned,target=/data
  for volume in member1 member2 cloned; do await_volume $volume '.Users[0].Running'; done
  # Until then, a node with another's volume may be the same machine under a new ID.
  eventually 60 "node 3 to be two minutes old" reports /nodes/node3 'now - (.CreatedAt | sub("\\..*"; "Z") | fromdate) > 122'
  cluster stop 3 TERM
  cp -a "$data/volumes/cloned" "$CLUSTER_DIR/n3/data/volumes"
  hold_user_chain 3 8085
  cluster start 3
  eventually 30 "node 3 to hold its rule back" holds_user_chain 3
  eventually 60 "the clone to be recorded" has_stored clones
}

# Node 2 is the peer `east`, and node 3 a worker that holds sticky slots. Both are gone at the end.
create_remote_objects() {
  local service
  cluster add 2
  cluster ctl 2 swarm init --advertise-addr 198.18.0.12
  cluster ctl 2 network create --driver overlay app
  cluster ctl 2 service create --detach --no-resolve-image --name api --replicas 0 --network app --export west busybox
  cluster ctl 2 peer add west "$(ctl peer token --quiet east)"
  ctl peer token --quiet --gateway 198.18.0.11:2378 invited
  eventually 30 "the peer's catalog" reports /swarmd/peers 'any(.Imports | length > 0)'
  cluster kill 2

  cluster add 3
  cluster ctl 3 swarm join --token "$(ctl swarm join-token -q worker)" 198.18.0.11:2377
  eventually 30 "node 3" reports /nodes/node3 '.Status.State == "ready"'
  for service in sticky removed; do
    create_service $service --replicas 0 --placement-sticky
    ctl service reassign --node node3 $service 1
  done
  ctl service rm removed
  ctl service scale --detach sticky=1
  eventually 60 "the worker's task" runs sticky 1
  link_repository 1
  create_volumes
  create_member
  create_member_volumes
  # The only manager of a swarm saves no assignments, so agent.db is recorded on the worker.
  cluster stop 3 TERM
  data=$CLUSTER_DIR/n3/data archive >"$output/worker.tar.gz"
  ctl service rm member-proxy member
  ctl node update --availability drain node3

  # The cross signature is stored during a rotation, which lasts while node 3 is away.
  ctl swarm ca --rotate --detach
  eventually 30 "the cross signature" has_cross_signature
  cluster start 3
  eventually 60 "the end of the rotation" reports /swarm '.RootRotationInProgress | not'
  eventually 30 "the sticky slot to wait" waits_for_node sticky
  cluster ctl 3 swarm leave --force
  eventually 60 "node 3 to be down" reports /nodes/node3 '.Status.State == "down"'
  cluster kill 3
}

create_local_objects() {
  # shellcheck disable=SC2119 # it starts without volumes
  start_volume_plugin
  ctl volume create --driver mock --opt size=1 --label kept=yes remote
  ctl volume create --opt type=tmpfs --opt device=tmpfs --opt o=size=64k scratch
  ctl network create --subnet 172.30.0.0/24 --label kept=yes local
  ctl run --name local-log --network local --log-driver local busybox:latest echo local line
  # Nothing listens there, so the line stays in the buffer.
  ctl run --name buffered --network none --log-driver syslog --log-opt syslog-address=tcp://127.0.0.1:5514 \
    busybox:latest echo buffered line
  is "the certificate's role" viewer "$(certificate_role)"
  eventually 30 "the saved certificate roles" finds alice "$data/certificate-roles.json"
}

# A cancelled run that an alert started, and the log of a removed task.
create_run_history() {
  create_service response --mode replicated-job --cron-alerts
  jq -n '{alerts: [{status: "firing", startsAt: (now | todate), labels: {alertname: "OddTraffic"}}]}' |
    curl -fsS -m 30 --unix-socket "$CLUSTER_DIR/n1/swarmd.sock" --json @- http://localhost/swarmd/services/response/alert
  program='echo last words; exec sleep 1000000' create_service departed
  eventually 60 "the alert's run" reports /swarmd/services/response/runs '.Runs[0].State == "running"'
  eventually 60 "the task that logs" runs departed 1
  ctl service cancel response
  ctl service rm departed
  eventually 60 "the removed task's log" grep -r "last words" "$data/task-logs"
  eventually 60 "the removal of tasks" reports /tasks 'all(.DesiredState != "remove")'
}

# Records one state three times: as log entries after a crash, as a snapshot under autolock, and as a backup.
record() {
  local first_snapshots kind field
  credentials=$output
  echo throw-away >"$credentials/passphrase"
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=alice -days 3650 -keyout - \
    >"$credentials/alice.pem" 2>/dev/null
  restore_swarm
  cluster stop 1 TERM
  DAEMON_ARGS=$dashboard_flags cluster start 1
  eventually 30 "the dashboard's certificate" test -s "$data/dashboard.pem"
  cluster stop 1 TERM
  DAEMON_ARGS=$(tls_flags) cluster start 1
  eventually 30 "the manager" ctl node ls
  first_snapshots=$(snapshots)

  create_remote_objects
  create_objects 1
  create_extensions
  create_local_objects
  create_credentials
  create_applications
  create_run_history
  create_safeguards
  tar -C "$repository" --sort name -c . | gzip -9n >"$output/repository.tar.gz"
  describe_fixture | gzip -9n >"$output/objects.json.gz"
  back_up
  for kind in "${resource_kinds[@]}"; do backup_holds_kind "$kind" || fail "the state has no resource of the kind $kind"; done
  is "fields that the state lacks" "" "$(for field in "${stored_fields[@]}"; do backup_holds "$field" || echo "$field"; done)"

  cluster stop 1 STOP
  is "the snapshots while all objects must be in the log" "$first_snapshots" "$(snapshots)"
  archive >"$output/log.tar.gz"
  cluster start 1

  ctl swarm update --snapshot-interval 1
  eventually 30 "a snapshot" has_one_new_snapshot "$first_snapshots"
  ctl swarm update --snapshot-interval 10000 --autolock=true
  ctl swarm unlock-key --quiet >"$credentials/unlock-key"
  cluster stop 1 TERM
  archive >"$output/snapshot.tar.gz"
  ! { zcat "$output"/*.gz; backup_content "$output/swarm.backup"; } | finds -aF -e "$root" -e "$old" ||
    fail "the fixture contains the path of this checkout or of the programs"
}

cluster up 1 >/dev/null
require_release
# A failed recording leaves the old fixture as it is.
output=$CLUSTER_DIR/fixture
mkdir "$output"
fixture=$fixtures/$release
record >/dev/null
install -D -m 644 -t "$fixture" "$output"/*
echo "wrote $fixture"
