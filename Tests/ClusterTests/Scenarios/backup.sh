# Backups with and without a quorum, a restore on a new machine, old managers that return, and two that leave at once.
export ON_DISK=1
# shellcheck source=/dev/null
source "$(dirname "$0")/common.sh"
on() { cluster ctl "$@"; }
work=$CLUSTER_DIR/work
passphrase=(--passphrase-file "$work/passphrase")
# refused WORDS CMD...: CMD fails with a message that matches WORDS.
refused() {
  local words=$1 output; shift
  if output=$("$@" 2>&1); then fail "$* was not refused: $output"; fi
  grep -Eq -- "$words" <<<"$output" || fail "$*: '$output' does not match '$words'"
}
# web_pids: the processes of the stack's service, which runs on the worker.
web_pids() {
  local id
  for id in $(on 3 ps -q --filter name=shop_web); do on 3 inspect --format '{{.State.Pid}}' "$id"; done | sort
}
# has_tasks NODE SERVICE COUNT
has_tasks() {
  [ "$(on "$1" service ps --filter desired-state=running --format '{{.CurrentState}}' "$2" | grep -c ^Running)" = "$3" ]
}
# has_nodes NODE PATTERN COUNT: that many lines of "HOSTNAME STATUS|MANAGER STATUS" match.
has_nodes() { [ "$(on "$1" node ls --format '{{.Hostname}} {{.Status}}|{{.ManagerStatus}}' | grep -Ec "$2")" = "$3" ]; }
objects() {
  on "$1" service inspect --format '{{.ID}} {{json .Spec}}' shop_web
  on "$1" secret ls -q
  on "$1" config ls -q
  on "$1" stack diff shop 1 2 || true
}

cluster up 3 --managers 2 >/dev/null
DAEMON_ARGS="--backup-dir $work/scheduled --backup-interval 2s --backup-keep 2 --backup-passphrase-file $work/later" \
  cluster add 4
mkdir "$work"
echo "correct horse" >"$work/passphrase"
echo "the secret" >"$work/secret"
echo "the config" >"$work/config"
cat >"$work/stack.yml" <<'STACK'
services:
  web:
    image: busybox:latest
    command: httpd -f -p 80 -h /run/secrets
    stop_signal: SIGKILL
    ports: ["8080:80"]
    secrets: [password]
    configs: [settings]
    deploy:
      replicas: ${REPLICAS}
      placement: {constraints: [node.hostname == node3]}
secrets: {password: {file: ./secret}}
configs: {settings: {file: ./config}}
STACK
for replicas in 1 2; do REPLICAS=$replicas on 1 stack deploy -c "$work/stack.yml" --resolve-image never --wait shop >/dev/null; done
on 1 service create -d --no-resolve-image --name reader --constraint node.role==manager --secret shop_password --config shop_settings \
  --stop-signal SIGKILL busybox:latest sleep 10000 >/dev/null
eventually 30 "the reader to run" has_tasks 1 reader 1
before=$(objects 1) processes=$(web_pids)
is "processes on the worker" 2 "$(wc -l <<<"$processes")"

echo "== backups"
refused "passphrase-file is required" on 1 swarm backup "$work/none"
refused "not a swarm manager" on 3 swarm backup "$work/none" "${passphrase[@]}"
[ ! -e "$work/none" ] || fail "a refused backup left a file"
refused "exists and is not a backup" on 1 swarm backup "$work/passphrase" "${passphrase[@]}"
on 1 swarm backup "$work/confirmed" "${passphrase[@]}" >/dev/null
on 2 swarm backup "$work/confirmed" "${passphrase[@]}" >/dev/null
is "the backup's mode" 600 "$(stat -c %a "$work/confirmed")"
cluster stop 2
on 1 swarm backup "$work/lagging" "${passphrase[@]}" 2>&1 | finds "may lag" || fail "no warning without a quorum"
cluster start 2
eventually 30 "the quorum to return" on 1 service ls
late() {
  on 1 service inspect late ||
    on 1 service create -d --no-resolve-image --name late --stop-grace-period 1s --constraint node.hostname==node3 busybox:latest sleep 10000
  has_tasks 1 late 1
}
eventually 30 "a service that the backups lack" late
restore() { on "$1" swarm restore "$2" --advertise-addr "198.18.0.1$1" "${passphrase[@]}" "${@:3}"; }
refused "still working.*--force" restore 4 "$work/confirmed"
cluster kill 1
cluster kill 2

echo "== bad files change nothing"
head -c -1 "$work/confirmed" >"$work/truncated"
python3 -c 'import sys; b = bytearray(sys.stdin.buffer.read()); b[999] ^= 1; sys.stdout.buffer.write(b)' \
  <"$work/confirmed" >"$work/flipped"
refused "truncated" restore 4 "$work/truncated"
refused "checksum does not match" restore 4 "$work/flipped"
refused "wrong passphrase" restore 4 "$work/confirmed" --passphrase-file "$work/secret"
refused "already part of a swarm" restore 3 "$work/confirmed"
refused "cannot listen" restore 4 "$work/confirmed" --listen-addr 198.18.0.99:2377
[ ! -e "$CLUSTER_DIR/n4/data/swarm" ] || fail "a refused restore left a state directory"

echo "== a restore on a new machine"
restore 4 "$work/lagging" 2>&1 | finds "taken without a quorum" || fail "the restore failed, or gave no warning"
is "the restored objects" "$before" "$(objects 4)"
eventually 30 "the worker to reattach" has_nodes 4 '^node3 Ready' 1
is_late_gone() { [ -z "$(on 3 ps -q --filter name=late)" ]; }
eventually 30 "the task that the backup lacks to stop" is_late_gone
is_published() { [ "$(cluster client curl -sS -m 2 http://198.18.0.14:8080/password)" = "the secret" ]; }
eventually 30 "the worker's tasks to respond at the new manager's port" is_published
reads_files() {
  [ "$(on 4 exec "$(on 4 ps -q --filter name=reader)" cat /run/secrets/shop_password /shop_settings | xargs)" = \
    "the secret the config" ]
}
eventually 60 "the lost manager's task to be replaced, with its secret and config" reads_files
is "the worker's processes" "$processes" "$(web_pids)"

echo "== scheduled backups"
reports_failure() { { on 4 doctor || true; } | finds "scheduled backup failed"; }
eventually 20 "the doctor to report the missing passphrase file" reports_failure
cp "$work/passphrase" "$work/later"

echo "== old managers return as workers"
cluster start 1
cluster start 2
eventually 60 "the old managers to be workers" has_nodes 4 '^node[12] Ready\|$' 2
is "the worker's processes" "$processes" "$(web_pids)"
on 4 node promote node1 node2 >/dev/null
eventually 60 "three managers" has_nodes 4 'Ready\|(Leader|Reachable)' 3

echo "== two of three managers leave at once"
on 1 swarm leave --force >/dev/null &
first=$!
on 2 swarm leave --force >/dev/null
wait $first
eventually 20 "the third to lead alone" has_nodes 4 '\|(Leader|Reachable|Unreachable)' 1

echo "== a second restore, from a scheduled backup"
has_pruned() {
  [ "$(cluster logs 4 | grep -c 'scheduled backup written')" -ge 3 ] && [ "$(find "$work/scheduled" -type f | wc -l)" = 2 ]
}
eventually 30 "old backups to be pruned" has_pruned
cluster kill 4
restore 1 "$(find "$work/scheduled" -name '*.backup' | sort | tail -1)" >/dev/null
eventually 30 "the worker to reattach again" has_nodes 1 '^node3 Ready' 1
is "the worker's processes" "$processes" "$(web_pids)"
on 1 stack rollback shop >/dev/null
eventually 30 "the stack's first revision to run" has_tasks 1 shop_web 1
