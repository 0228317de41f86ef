# shellcheck shell=bash disable=SC2154,SC2034
# The template `postgres-ha` replaces the released one, follows its settings and secrets, and reports what stops commits.
# shellcheck source=Tests/ClusterTests/Scenarios/lib/replicas.sh
source "$root/Tests/ClusterTests/Scenarios/lib/replicas.sh"
import_image postgres-ha 1 2 3
deploy() {
  postpone_schedules "$files/stack.yml"
  timeout 600 "$root/Scripts/cluster" ctl 1 stack deploy --wait --quiet --resolve-image never -c "$files/stack.yml" postgres
}
rotate() { printf %s "$2" | timeout 600 "$root/Scripts/cluster" ctl 1 secret rotate --quiet "$1" - || fail "the rotation of $1"; }
logs_in() { inside postgres_db.1 env PGPASSWORD="$1" psql -h db -c '' 2>/dev/null; }
# all_show PARAMETER VALUE
all_show() { for slot in 1 2 3; do [ "$(inside "postgres_db.$slot" psql -Atc "show $1")" = "$2" ] || return; done; }
has_verdict() { ctl service ls --filter name=postgres_db | finds -w "$1"; }
warns() { { ctl explain postgres_db || true; } | finds "warns: .*$1"; }
# signal_receiver SIGNAL SLOT. The server may be shutting down by the time of CONT, and then answers no query.
receivers=()
signal_receiver() {
  [ "$1" = CONT ] || receivers[$2]=$(inside "postgres_db.$2" psql -Atc 'select pid from pg_stat_wal_receiver')
  inside "postgres_db.$2" bash -c "kill -$1 ${receivers[$2]}"
}
replicas() { task postgres_db 'select(.Status.Role == "replica") | .Slot'; }

echo "the template replaces that of 0.4, and keeps what was set by hand"
files=$(mktemp -d "$CLUSTER_DIR/released-XXXXXX")
(
  cd "${TEST_CHECKOUT:-$root}" || exit
  # shellcheck source=Scripts/lib.d/common.sh
  source Scripts/lib.d/common.sh
  require_commit "${releases[0.4]}"
  git archive "${releases[0.4]}:Compose/postgres-ha"
) | tar -x -C "$files"
make_password postgres_password
make_password replication_password
deploy || fail "the released template"
await_members
start_writer 1
inside postgres_db.1 patronictl edit-config --force --pg work_mem=9MB >/dev/null
files=$(template postgres-ha)
deploy || fail "the new template"
await_members
keeps_rows
all_show work_mem 9MB || fail "the setting of edit-config is lost"

echo "settings follow the file"
sed -i 's/^  parameters: {/&max_connections: 200, /; s/ttl: 20/ttl: 25/; s/keep_size: .GB/keep_size: 32MB/' "$files/patroni.yml"
deploy || fail "raising a limit"
all_show max_connections 200 || fail "the limit was not raised"
inside postgres_db.1 patronictl show-config | finds -x 'ttl: 25' || fail "the lease is unchanged"
sed -i 's/max_connections: 200, //' "$files/patroni.yml"
deploy || fail "lowering a limit"
eventually 60 "the lower limit" all_show max_connections 100
await_members
keeps_rows

echo "a mistake fails the deployment, and costs no member"
sed -i.right 's/^  parameters: {/&max_conections: 200, /' "$files/patroni.yml"
! deploy || fail "a mistake was deployed"
mv "$files/patroni.yml.right" "$files/patroni.yml"
await_members

echo "passwords follow their secrets, with or without ALTER ROLE"
sql "alter role replicator password 'second'" >/dev/null
rotate postgres_password second
rotate replication_password second
logs_in second || fail "the new password is refused"
await_members
keeps_rows

echo "a primary that cannot commit is not healthy, and stays"
members=$(task postgres_db .ID | sort)
eventually 60 "a healthy service" has_verdict healthy
mapfile -t stuck < <(replicas)
for slot in "${stuck[@]}"; do signal_receiver STOP "$slot"; done
eventually 40 "the warning" warns replica
has_verdict degraded || fail "the service is not degraded"
logs_in second || fail "the primary is out of reach"
signal_receiver CONT "${stuck[0]}"
keeps_rows

echo "a stuck replica holds a bounded log, and then copies the primary"
for _ in {1..8}; do
  sql "select pg_logical_emit_message(false, '', ''), pg_switch_wal()" >/dev/null
  inside "postgres_db.$(primary postgres_db)" timeout 60 psql -qc checkpoint || fail "the checkpoint waits"
done
kept=$(sql "select pg_current_wal_lsn() - '0/0'")
kept=$((kept - $(inside "postgres_db.$(primary postgres_db)" curl -s 127.0.0.1:8009/oldest-log)))
((kept < 80 << 20)) || fail "the primary keeps $kept bytes of log"
signal_receiver CONT "${stuck[1]}"
eventually 120 "both replicas" has_quorum
eventually 60 "a healthy service" has_verdict healthy
is "the slots that keep log" 2 "$(sql "select count(*) from pg_replication_slots where active and wal_status <> 'lost'")"
is "the tasks" "$members" "$(task postgres_db .ID | sort)"
keeps_rows
replace_cluster
