# For the parts of database.sh that run replicated databases. Source it after volumes.sh.
# shellcheck disable=SC2154
records=$CLUSTER_DIR/records

# import_image FOLDER NODE...: the image of that folder of Compose/.
import_image() {
  local node hosts=()
  for node in "${@:2}"; do hosts+=("$(cluster sock "$node")"); done
  "$root/Scripts/trials.d/debian-image" "$root/Compose/$1/Dockerfile" "$1" "${hosts[@]}"
}
make_password() { head -c 24 /dev/urandom | base64 -w 0 | ctl secret create "$1" - >/dev/null; }
# postpone_schedules FILE: no scheduled backup or verification may come between the steps.
postpone_schedules() { sed -i 's/ \* \* \*"$/ 29 2 *"/' "$1"; }
add_worker() {
  cluster add "$1"
  cluster ctl "$1" swarm join --token "$(ctl swarm join-token -q worker)" 198.18.0.11:2377 >/dev/null
}
replace_cluster() { cluster down >/dev/null; start_managers; }

# primary SERVICE: the number of its slot.
primary() { task "$1" 'select(.Status.Role == "primary") | .Slot'; }
has_roles() { [ "$(task "$1" 'select(.Status.State == "running") | .Status.Role' | sort | xargs)" = "primary replica replica" ]; }
await_roles() { eventually 60 "a primary and two replicas of $1" has_roles "$1"; }
# inside TASK COMMAND...
inside() { cluster ctl "$manager" service exec "$@"; }

# deploy_postgres: the template as the stack `postgres`. Its files are in $files.
deploy_postgres() {
  add_target offsite-ha "$CLUSTER_DIR/offsite-ha"
  make_password postgres_password
  make_password replication_password
  files=$(template postgres-ha)
  postpone_schedules "$files/stack.yml"
  BACKUP_TARGET=offsite-ha succeeds stack deploy --resolve-image never -c "$files/stack.yml" postgres
}
# sql QUERY: on the primary.
sql() { inside "postgres_db.$(primary postgres_db)" psql -Atc "$1"; }
has_quorum() { [ "$(sql "select count(*) from pg_stat_replication where sync_state = 'quorum'")" = 2 ]; }
await_members() { await_roles postgres_db; eventually 60 "two synchronous replicas" has_quorum; }

# start_writer NODE: a client of db:5432, which is removed with the stack.
# It writes below /var/log, because another folder would bind the next writer to this one's node.
start_writer() {
  install -D -m 666 /dev/null "$records/rows"
  create writer --network postgres_default --secret postgres_password --constraint "node.hostname==node$1" \
    --env ROW_PAUSE_SECONDS=0.05 --mount "type=bind,source=$records,target=/var/log/records" --user root \
    --mount "type=bind,source=$root/Scripts/trials.d/rows.py,target=/rows.py,readonly" \
    --label com.docker.stack.namespace=postgres postgres-ha python3 /rows.py write postgres db /var/log/records/rows
  keeps_rows
}
has_more_rows() { (($(wc -l <"$records/rows") > $1 + 10)); }
# keeps_rows: the database takes rows, and has all that it has acknowledged.
keeps_rows() {
  eventually 60 "the database to take rows" has_more_rows "$(wc -l <"$records/rows")"
  inside writer python3 /rows.py check postgres db /var/log/records/rows || fail "acknowledged rows are lost"
}
