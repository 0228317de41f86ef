# shellcheck shell=bash disable=SC2154
# PostgreSQL under a client's writes, through a drain, a backup to S3, the loss of its node and a restore.
shared=$root/Scripts/trials.d acknowledged=$CLUSTER_DIR/acknowledged
if is_selected database.d/20-postgres.sh:s3 && has_program micromamba "the backup to S3"; then
  weed=$(conda_program weed seaweedfs) address=s3:http://198.18.0.200:8333/backups
  mkdir "$CLUSTER_DIR/s3"
  serve_in_background client "$weed" server -s3 -ip=198.18.0.200 -dir="$CLUSTER_DIR/s3" -master.telemetry=false \
    -master.volumeSizeLimitMB=64 -volume.max=30 -volume.minFreeSpace=0 -volume.preStopSeconds=0 \
    -filer.localSocket="$CLUSTER_DIR/s3/filer.sock" -s3.localSocket="$CLUSTER_DIR/s3/s3.sock"
else
  address=$CLUSTER_DIR/offsite
fi
"$shared/database-image" "$(cluster sock 1)" "$(cluster sock 2)" "$(cluster sock 3)"

has_more_rows() { (($(wc -l <"$acknowledged") > $1 + 20)); }
await_rows() { eventually 60 "the database to take rows" has_more_rows "$(wc -l <"$acknowledged")"; }
# has_rows FILE
has_rows() { cluster client python3 "$shared/rows.py" check postgres 198.18.0.11 "$1" || fail "rows of $1 are lost"; }

[[ $address != s3:* ]] || eventually 30 "S3" cluster client curl -s -m 2 http://198.18.0.200:8333
add_target offsite "$address"
head -c 24 /dev/urandom | base64 -w 0 | ctl secret create postgres_password - >/dev/null
# The second file has Debian's image and a port for the client. No scheduled backup may come between the steps.
never='"0 0 29 2 *"'
echo "services: {db: {deploy: {labels: {com.swarmd.backup.schedule: $never, com.swarmd.backup.verify: $never}}}}" \
  >"$CLUSTER_DIR/schedule.yml"
files=(-c "$(template postgres)/stack.yml" -c "$shared/database.yml" -c "$CLUSTER_DIR/schedule.yml")

# Only the nodes' availability decides where the tasks start, and where they go.
availability pause node1
availability pause node3
succeeds stack deploy "${files[@]}" --resolve-image never shop
: >"$acknowledged"
serve_in_background client python3 "$shared/rows.py" write postgres 198.18.0.11 "$acknowledged"
await_rows
is "the volume" "node2 ok wait" "$(volume shop_data '"\(.Node) \(.State) \(.OnLoss)"')"

echo "a drain"
availability active node3
availability drain node2
keeper cache cache --label com.swarmd.volume.on-loss=start-empty
keeper scratch scratch
await_volume shop_data '.Node == "node3" and .State == "ok" and .Users[0].Running'
await_rows
has_rows "$acknowledged"
await_starts cache 3
await_starts scratch 3
availability active node1
availability active node2

echo "a backup under writes"
server=$(task shop_db .ID)
cp "$acknowledged" "$CLUSTER_DIR/before-backup"
succeeds volume backup --target offsite shop_data
snapshot=$(volume shop_data .LastBackup.Snapshot)
ctl volume backups --target offsite shop_data | finds "${snapshot:0:8}" || fail "snapshot $snapshot is not listed"
[ -n "$(metric swarmd_volume_backup_last_success_timestamp_seconds shop_data)" ] || fail "the backup has no metric"
await_rows
is "the task after the pause" "$server" "$(task shop_db .ID)"

echo "the template's verification passes, and finds a damaged table"
succeeds volume verify shop_data
is "the verification" "$snapshot command" "$(volume shop_data '.LastVerification | "\(.Snapshot) \(.Check)"')"
[ -n "$(metric swarmd_volume_verification_last_success_timestamp_seconds shop_data)" ] || fail "it has no metric"
sql() { cluster ctl 3 exec "$(task shop_db .Status.ContainerStatus.ContainerID)" psql -U postgres -qAt "$@"; }
table=$(sql -c 'create table doomed as select generate_series(1, 999)' -c 'vacuum freeze doomed' -c checkpoint \
  -c "select pg_relation_filepath('doomed')")
printf 'damaged%.0s' {1..20} | dd of="$(data shop_data)/$table" conv=notrunc status=none
succeeds volume backup shop_data
# The server starts all the same. Checking one table leaves the timeout to a slow start.
refused 'invalid page' ctl volume verify --timeout 20s \
  --command 'pg_amcheck -U postgres --install-missing --table doomed postgres' shop_data
is "the metric of the failure" 1 "$(metric swarmd_volume_verification_failing shop_data)"
is "the task after the verifications" "$server" "$(task shop_db .ID)"

echo "the node is lost"
cluster kill 3 >/dev/null
shows_choices() {
  ctl service ps --no-trunc --format '{{.Error}}' shop_db |
    finds 'no suitable node (volume shop_data .*node3.*volume restore.*volume start-empty'
}
eventually 60 "service ps to show the choices" shows_choices
explanation=$(ctl explain shop_db || true)
for words in node3 'volume restore' 'volume start-empty'; do
  finds "$words" <<<"$explanation" || fail "explain lacks '$words': $explanation"
done
is "the metric" 1 "$(metric swarmd_volume_lost shop_data)"
await_volume cache '.Node != "node3"'
await_starts cache "$(home cache)"
is "the tasks that wait" "pending pending" "$({ task shop_db .Status.State; task scratch .Status.State; } | xargs)"
is "the volume" lost "$(volume shop_data .State)"
succeeds volume start-empty --node node2 scratch
await_starts scratch 2

echo "a restore on another node"
succeeds volume restore --target offsite --snapshot "$snapshot" --node node1 shop_data
await_rows
has_rows "$CLUSTER_DIR/before-backup"
is "the metric after the restore" 0 "$(metric swarmd_volume_lost shop_data)"

echo "the node returns"
server=$(task shop_db .ID)
cluster start 3 >/dev/null
# It has rows that the backup lacks, so it must never be deleted by itself.
await_volume shop_data 'any(.OldCopies[]; .Node == "node3" and .ExpiresAt == null)'
[ ! -e "$(data shop_data 3)/PG_VERSION" ] || fail "a container on node 3 could still see the old copy"
is "the task and its volume" "$server node1" "$(task shop_db .ID) $(volume shop_data .Node)"
await_rows
stop_servers
if [[ $address == s3:* ]]; then
  echo "the target goes away"
  is_closed() { ! cluster client curl -s -m 2 http://198.18.0.200:8333; }
  eventually 20 "S3 to end" is_closed
  refused 'refused|reach' ctl volume backup --target offsite scratch
  await_volume scratch '.FailedBackup != null and .Users[0].Running'
fi
ctl service rm cache scratch >/dev/null
succeeds stack rm shop
succeeds secret rm postgres_password

echo "a first start, on whose temporary server pg_isready passes"
printf '#!/bin/sh\nuntil [ -e /tmp/go ]; do sleep 0.1; done\n' | ctl config create first-data - >/dev/null
# The one has only early checks, and the other only regular ones.
for interval in 1h 200ms; do
  ctl service create -d --no-resolve-image --name "fresh-$interval" --constraint node.hostname==node1 \
    --config source=first-data,target=/docker-entrypoint-initdb.d/wait.sh,mode=0555 --env POSTGRES_PASSWORD=secret \
    --health-cmd 'pg_isready -U postgres' --health-interval $interval --health-retries 999 postgres:debian >/dev/null
done
in_fresh() { ctl exec "$(ctl ps -q --filter "name=fresh-$1")" "${@:2}"; }
for interval in 1h 200ms; do eventually 60 "the temporary server" in_fresh $interval pg_isready -U postgres; done
for _ in $(seq 10); do in_fresh 1h pg_isready -q -U postgres && sleep 0.2; done
is "the tasks that run during their set-up" "0 0" "$(running fresh-1h) $(running fresh-200ms)"
for interval in 1h 200ms; do in_fresh $interval touch /tmp/go; done
for interval in 1h 200ms; do
  eventually 30 "the lasting server" runs "fresh-$interval" 1
  in_fresh $interval pg_isready -q -h 127.0.0.1 -U postgres
done
ctl service rm fresh-1h fresh-200ms >/dev/null
succeeds config rm first-data
