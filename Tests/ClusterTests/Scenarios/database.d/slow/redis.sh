# shellcheck shell=bash disable=SC2154,SC2034
# Compose/redis-sentinel under writes: an update loses none, and the primary follows the loss of its node.
# shellcheck source=Tests/ClusterTests/Scenarios/lib/replicas.sh
source "$root/Tests/ClusterTests/Scenarios/lib/replicas.sh"
import_image redis-sentinel 1 2 3
make_password redis_password
succeeds stack deploy --wait --resolve-image never -c "$root/Compose/redis-sentinel/stack.yml" cache
await_roles cache_redis
manager=$(home cache_redis-1)
install -D -m 666 /dev/null "$records/rows"
# shellcheck disable=SC2016 # the task expands the variables
create writer --network cache_default --secret redis_password --constraint "node.hostname==node$manager" \
  --mount "type=bind,source=$records,target=/var/log/records" redis-sentinel bash -c '
    export REDISCLI_AUTH=$(</run/secrets/redis_password)
    while sleep 0.02; do
      row=$EPOCHREALTIME
      [ "$(timeout 3 redis-cli -h redis sadd rows $row)" != 1 ] || echo $row >>/var/log/records/rows
    done'
count_lost() {
  eventually 60 "Redis to take writes" has_more_rows "$(wc -l <"$records/rows")"
  sort "$records/rows" >"$records/sorted"
  inside cache_redis.1 member cli smembers rows | sort | comm -13 - "$records/sorted" | wc -l
}
longest_pause() { awk 'NR > 1 && $1 - last > most { most = $1 - last } { last = $1 } END { print most }' "$records/rows"; }
is "the lost writes at the start" 0 "$(count_lost)"

succeeds service update --force cache_sentinel
succeeds service update --force cache_redis
await_roles cache_redis
is "the writes that the updates lost" 0 "$(count_lost)"
echo "the updates paused writes for $(longest_pause) s"

former=$(primary cache_redis)
lost=$(home "cache_redis-$former")
cluster kill "$lost" >/dev/null
missing=$(count_lost)
echo "the node's loss cost $missing of $(wc -l <"$records/sorted") writes, and paused them for $(longest_pause) s"
cluster start "$lost" >/dev/null
has_replicas() { inside cache_redis.1 member cli info replication | finds connected_slaves:2; }
eventually 60 "the former primary to follow" has_replicas
await_roles cache_redis
[ "$(primary cache_redis)" != "$former" ] || fail "the former primary has its role back"
is "the lost writes after its return" "$missing" "$(count_lost)"
replace_cluster
