# shellcheck shell=bash disable=SC2154,SC2034
# The template `postgres-ha` under writes, through an update, the loss of the primary's node and a backup.
# shellcheck source=Tests/ClusterTests/Scenarios/lib/replicas.sh
source "$root/Tests/ClusterTests/Scenarios/lib/replicas.sh"
import_image postgres-ha 1 2 3
deploy_postgres
await_roles postgres_db
# The first primary's node keeps the client, because the update moves the role away.
manager=$(home postgres_db-1)
start_writer "$manager"

echo "a client reaches neither Patroni's API nor etcd (at $SECONDS s)"
codes=$(inside writer curl -s --parallel --no-progress-meter -m 1 -w '%{exitcode} ' db-1:8008 etcd-1:2379 || true)
is "curl's statuses" "28 28 " "$codes"

echo "an update hands over once (at $SECONDS s)"
succeeds service update --force --update-monitor 1ms postgres_db
await_members
keeps_rows
is "the timeline" 00000002 "$(sql 'select left(pg_walfile_name(pg_current_wal_lsn()), 8)')"

echo "the primary's node is lost (at $SECONDS s)"
lost=$(home "postgres_db-$(primary postgres_db)")
cluster kill "$lost" >/dev/null
keeps_rows
cluster start "$lost" >/dev/null

echo "the new primary's backup loads, and the former one follows it (at $SECONDS s)"
saved=postgres_db-$(primary postgres_db)
succeeds volume backup "$saved"
succeeds volume verify "$saved"
await_members
keeps_rows
succeeds stack rm --wait postgres
succeeds secret rm postgres_password replication_password
