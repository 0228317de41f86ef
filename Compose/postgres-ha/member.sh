#!/bin/bash
# The commands of a PostgreSQL member. `member load <DUMP` restores a backup; stack.yml and patroni.yml run the others.
set -euo pipefail

start() {
  # A verification has no network, and starts a server of its own.
  [ ! -e /backup/dump ] || exec sleep infinity

  HOSTNAME=$HOSTNAME python3 /prepare.py
  while true; do python3 /watch.py || sleep 1; done &

  # Patroni does not repeat an interrupted copy of the primary, which begins and ends with these files.
  if [[ -e /data/postgres/backup_label && ! -e /data/postgres/global/pg_control ]]; then rm -r /data/postgres; fi

  # Each task has a new address, and Patroni would cache a name for 10 minutes. The dot skips /etc/hosts.
  until address=$(getent ahostsv4 "$HOSTNAME."); do sleep 0.5; done

  PATRONI_NAME=$HOSTNAME \
    PATRONI_RESTAPI_CONNECT_ADDRESS=${address%% *}:8008 \
    PATRONI_POSTGRESQL_CONNECT_ADDRESS=$HOSTNAME:5432 \
    PATRONI_SUPERUSER_PASSWORD=$(</run/secrets/postgres_password) \
    PATRONI_REPLICATION_PASSWORD=$(</run/secrets/replication_password) \
    exec patroni /tmp/patroni.yml
}

# With quorum commits, Patroni 4.0 sets no standby for a primary that is created or promoted without replicas.
require_replica() {
  echo "synchronous_standby_names = '*'" >>/data/postgres/postgresql.base.conf
  pg_ctl reload --pgdata /data/postgres
}

# Patroni chooses a replica that has all commits. While there is none, it answers 412 and swarmd tries again.
hand_over() { curl --silent --show-error --fail-with-body --json "{\"leader\": \"$HOSTNAME\"}" 127.0.0.1:8008/switchover; }

# Stops at the first error. The stack's own two roles exist already, and keep their passwords.
load() {
  LC_ALL=C sed -E '1,/^\\connect/{/^(CREATE|ALTER) ROLE (postgres|replicator)(;| WITH )/d}' |
    psql --quiet --set ON_ERROR_STOP=1 --output /dev/null "$@"
}

verify() {
  tail /backup/dump | grep 'database cluster dump complete'
  PGDATA=$(mktemp -d /data/verify-XXXXXX)
  export PGDATA
  trap 'pg_ctl stop --silent --mode immediate; rm -r "$PGDATA"' EXIT
  initdb --no-sync --auth peer >/dev/null
  pg_ctl start --silent --log "$PGDATA/log" --options '-c fsync=off'
  createuser replicator
  load </backup/dump
}

case ${1:-} in
  start) start ;;
  require-replica) require_replica ;;
  hand-over) hand_over ;;
  verify) verify ;;
  load) PGPASSWORD=$(</run/secrets/postgres_password) load --host db ;;
  *) echo "usage: member start|require-replica|hand-over|verify|load" >&2; exit 2 ;;
esac
