# Logs that outlive their task, and searching them. Sourced by observe.sh.

# teller SERVICE STACK NODE WORD [FLAGS...]: a service that writes a line of JSON with WORD between two others.
teller() {
  # shellcheck disable=SC2016 # The container's shell expands it.
  create "$1" --label "com.docker.stack.namespace=$2" --constraint "node.hostname==node$3" "${@:5}" busybox:latest \
    sh -c 'echo before; echo "{\"Step\":\"<$0>\"}"; echo after; exec sleep 600' "$4"
  eventually 30 "the line of $1" shows "$4" service logs "$1"
}
# steps ARGS...: the output of a search, with each match reduced to its word.
steps() { ctl "$1" "$2" --grep '"Step":"<' "${@:3}" 2>&1 | sed 's/.*<\(.*\)>.*/\1/' | paste -sd' '; }
shows() { [ "$(steps "${@:2}")" = "$1" ]; }
is_archived() { grep -qs "\"$2\"" "$CLUSTER_DIR/n$1"/data/task-logs/*/task.json; }
is_deleted() { ! is_archived "$@"; }

teller tale_a tale 4 one
ctl stack logs --follow --grep Step tale >"$CLUSTER_DIR/followed" 2>&1 &
reader=$!
teller tale_b tale 1 two --log-driver local
middle=$(date +%s.%N)
teller tale_c tale 4 three
is "a stack's matches, by time" "one two three" "$(steps stack logs tale)"
is "the last match of each task" "one two three" "$(steps stack logs --tail 1 tale)"
is "the earlier matches" "one two" "$(steps stack logs --until "$middle" tale)"
is "another case" "/after" "$(ctl service logs --grep AFTER tale_a)/$(ctl service logs --raw -i --grep AFTER tale_a)"
refused 'must be one line' ctl service logs --grep $'a\nb' tale_a
eventually 20 "the follower's last match" grep -q three "$CLUSTER_DIR/followed"

echo "-- a removed task, and a removed stack"
task=$(ctl service ps --quiet tale_a)
ctl service scale --detach tale_a=0 >/dev/null
eventually 30 "the task's log is archived" is_archived 4 tale_a
ctl service logs tale_a | finds "^tale_a\.1\.${task:0:12}@node4 *| before$" || fail "the removed task has no name"
is "the task by its ID" one "$(steps service logs "${task:0:12}")"
docker service logs tale_a >/dev/null || fail "Docker's client fails beside a removed task"
ctl service rm tale_a tale_b tale_c >/dev/null
eventually 30 "the follower ends with its stack" test ! -d "/proc/$reader"
is "the follower's lines" 3 "$(wc -l <"$CLUSTER_DIR/followed")"
eventually 30 "the last log is archived" is_archived 4 tale_c
is "the removed stack" "one two three" "$(steps stack logs tale)"

echo "-- another stack takes the name"
teller tale_a other 2 four
is "both services" "one four" "$(steps service logs --removed tale_a)"
token=$(ctl token create --quiet --role deployer --stack other log-reader)
is "a limited caller's lines" four "$(as "$token" steps service logs --removed tale_a)"
refused '^no such task or service: tale_b$' as "$token" ctl service logs tale_b
refused '^no such task or service' as "$token" ctl service logs "$task"
refused '^nothing found in stack: tale$' as "$token" ctl stack logs tale
ctl token rm log-reader >/dev/null
ctl service rm tale_a >/dev/null

echo "-- a silent node, its restart, and the age limit"
cluster stop 4 TERM >/dev/null
steps stack logs tale | finds 'no answer from node4: .* two$' || fail "the silent node is not named"
cluster start 4 >/dev/null
eventually 60 "the logs survive a restart" shows "one two three" stack logs tale
restart 4 --task-log-max-age 1s
eventually 30 "old logs are deleted" is_deleted 4 tale
restart 4
