# shellcheck shell=bash
# Any task from any manager: exec, logs, stats, cp and port forwarding through a follower, for tasks on the worker.
# shellcheck disable=SC2154 # observe.sh sets $parts.
via=$(follower)
far() { cluster ctl "$via" "$@"; }
stock() { cluster docker "$via" "$@"; }
files=$(mktemp -d "$CLUSTER_DIR/remote-XXXXXX")
socket=$CLUSTER_DIR/n$via/swarmd.sock
# shellcheck disable=SC2016 # The task's shell expands it.
slot=(sh -c 'echo $SLOT')

create far --replicas 2 --constraint node.hostname==node4 --label com.docker.stack.namespace=shop \
  --env 'SLOT={{.Task.Slot}}' busybox:latest sh -c \
  'echo started; nc -ll -p 9000 -e md5sum & exec httpd -f -p 127.0.0.1:80 -h /tmp'
create mounted --constraint node.hostname==node4 --mount type=bind,source=/etc,target=/host,readonly \
  busybox:latest sleep 600
eventually 60 "the tasks run" runs far 2
eventually 60 "the task with a mount runs" runs mounted 1
read -r id name < <(cluster ctl 4 ps --no-trunc --filter name=far.2 --format '{{.ID}} {{.Names}}')

# swarmctl service exec
is "the task of a slot" 2 "$(far service exec far.2 "${slot[@]}")"
is "the end of the input" 3 "$(printf abc | far service exec -i far wc -c)"
is "standard error and the exit code" "oops 7" \
  "$({ far service exec far sh -c 'echo oops >&2; exit 7' 2>&1 >/dev/null || echo $?; } | xargs)"
refused 'no running task with the slot' far service exec far.3 true

# The stock client
for container in "$id" "${id:0:12}" "$name"; do
  is "docker exec $container" 2 "$(stock exec "$container" "${slot[@]}")"
done
is "docker exec's exit code" 5 "$(stock exec "$id" sh -c 'exit 5' || echo $?)"
is "docker logs" started "$(stock logs "$name")"
# The client waits only 2 s for a reading, and the daemon takes one of them.
has_stats() { [ "$(stock stats --no-stream --format '{{.Name}}' "${id:0:12}")" = "$name" ]; }
eventually 30 "docker stats shows the task" has_stats
stock top "$id" | finds httpd || fail "docker top does not show the task's process"
is "docker ps" "" "$(stock ps --quiet --filter name=far)"
refused 'no running container' far task-pid far.2
is "service stats" "far.1 node4 far.2 node4" "$(far service stats --no-stream --format '{{.Name}} {{.Node}}' far | xargs)"

# Copies that are larger than a stream's window
head -c 3000000 /dev/urandom >"$files/data"
far service cp "$files/data" far.2:/tmp/first
stock cp --quiet "$id:/tmp/first" "$files/second"
stock cp --quiet "$files/second" "$name:/tmp/third"
far service cp far.2:/tmp/third "$files"
cmp "$files/data" "$files/third" || fail "the copies differ"
refused 'Could not find the file' far service cp far.2:/missing "$files"

# Terminals, port forwarding, and the end of a stream when its token is revoked
token=$(ctl token create --quiet --role operator --stack shop remote-shop)
viewer=$(ctl token create --quiet --role viewer remote-viewer)
outsider=$(ctl token create --quiet --role operator --stack other remote-other)
refused 'needs the right "exec"' as "$viewer" far service exec far true
refused 'needs the right "exec"' as "$viewer" far service port-forward far :80
refused 'No such container' as "$outsider" stock exec "$id" true
is "what a viewer sees" 'SLOT=<redacted>' \
  "$(as "$viewer" stock inspect --format '{{join .Config.Env "\n"}}' "$id" | grep ^SLOT)"
operator=$(ctl token create --quiet --role operator remote-operator)
refused 'mounts a path of the node' as "$operator" far service exec mounted true
is "an exec with a stack limit" 2 "$(as "$token" stock exec "$id" "${slot[@]}")"

# records ACTOR RESULT: the actor's records, with the node that wrote each.
records() { far audit --actor "$1" --result "$2" --format json | jq -r '"\(.Node) \(.Action)"' | xargs; }
has_records() { [ "$(records "$1" "$2")" = "$3" ]; }
eventually 30 "each request has one record" \
  has_records token:remote-shop ok "node$via container.exec node$via container.exec-start"
eventually 30 "the worker's refusal is recorded" has_records token:remote-operator refused "node$via container.exec"

on_host "$via" python3 -B "$parts/remote_client.py" "$SWARM_BIN/swarmctl" "$socket" "$id" "$files/data" "$token"

ctl token rm remote-viewer remote-other remote-operator >/dev/null
ctl service rm far mounted >/dev/null
