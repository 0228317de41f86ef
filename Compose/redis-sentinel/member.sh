#!/bin/bash
# Starts Redis or a Sentinel, and answers swarmd's probes.
set -eu
password=$(</run/secrets/redis_password)
redis() { REDISCLI_AUTH=$password redis-cli -e "$@"; }
# sentinel HOST COMMAND...
sentinel() { timeout 0.5 redis-cli -e -h "$1" -p 26379 sentinel "${@:2}"; }

# The member that two Sentinels name. Redis itself may still claim a role that it has lost.
primary() {
  for host in sentinel-{1,2,3}; do sentinel "$host" get-master-addr-by-name main 2>/dev/null & done |
    grep '^redis-' | sort | uniq --repeated | grep .
}

start_redis() {
  # A primary that has lost its data would empty the replicas, so it waits for its successor.
  until chosen=$(primary) && [[ $chosen != "$HOSTNAME" || -z ${SWARMD_VOLUME_GENERATION:-} || -d /data/appendonlydir ]]; do
    echo "waiting for the Sentinels to name a primary"
    sleep 1
  done
  cat >/tmp/redis.conf <<END
dir /data
appendonly yes
requirepass "$password"
masterauth "$password"
replica-announce-ip $HOSTNAME
repl-diskless-sync-delay 0
# A primary that is cut off stops taking writes after 10 s.
min-replicas-to-write 1
END
  [ "$chosen" = "$HOSTNAME" ] || echo "replicaof $chosen 6379" >>/tmp/redis.conf
  exec redis-server /tmp/redis.conf
}

start_sentinel() {
  # Sentinel keeps its state in this file. With a fixed ID, a replacement does not count as a fourth voter.
  [ -s /data/sentinel.conf ] || cat >/data/sentinel.conf <<END
sentinel myid $(sha1sum <<<"$HOSTNAME" | cut -c -40)
sentinel resolve-hostnames yes
sentinel announce-hostnames yes
sentinel announce-ip $HOSTNAME
sentinel monitor main $(primary || echo redis-1) 6379 2
sentinel auth-pass main "$password"
sentinel down-after-milliseconds main 5000
sentinel failover-timeout main 10000
END
  exec redis-server /data/sentinel.conf --sentinel
}

hand_over() {
  [ "$(primary)" = "$HOSTNAME" ] || return 0
  redis client pause 30000 write
  trap 'redis client unpause' EXIT
  await replicas_have_all
  sentinel sentinel failover main
  # From here on, a write would be lost. As a replica, this member refuses those that have waited.
  trap - EXIT
  await has_successor
  redis replicaof "$chosen" 6379
  redis client unpause
}
replicas_have_all() {
  [ "$(redis info replication | grep -oP '(,offset=|^master_repl_offset:)\K\d+' | sort -u | wc -l)" = 1 ]
}
has_successor() { chosen=$(primary) && [ "$chosen" != "$HOSTNAME" ]; }
await() { until "$1"; do ((SECONDS < 20)) || exit 1; sleep 0.1; done; }

case ${1:-} in
  redis) start_redis ;;
  sentinel) start_sentinel ;;
  is-primary) [[ $(redis role) == master* && $(primary) == "$HOSTNAME" ]] ;;
  is-ready) [[ $(redis info replication) =~ role:master|master_link_status:up ]] ;;
  hand-over) hand_over ;;
  cli) redis -h redis "${@:2}" ;;
  *) echo "usage: member redis|sentinel|is-primary|is-ready|hand-over|cli" >&2; exit 2 ;;
esac
