# Rehearsals: plans, --safe, dry runs and the loss of a node. They write nothing, and keep to the caller's stacks.
# shellcheck shell=bash
files=$(mktemp -d "$CLUSTER_DIR/rehearsal-XXXXXX")
cat >"$files/stack.yml" <<'END'
services:
  web:
    image: busybox:latest
    command: httpd -f -h /etc
    stop_signal: SIGKILL
    environment: {VERSION: "${VERSION:-1}"}
    ports: ["${PORT:-8460}:80"]
    deploy:
      placement: {constraints: [node.hostname==node2]}
      update_config: {order: "${ORDER:-stop-first}", monitor: 1ms}
END
# ends STATUS CMD...
ends() {
  local status=0
  "${@:2}" >"$files/out" 2>"$files/err" || status=$?
  [ $status = "$1" ] || fail "${*:2}: status $status instead of $1: $(cat "$files/out" "$files/err")"
}
# shows out|err PATTERN
shows() { finds -E -e "$2" "$files/$1" || fail "no '$2' in: $(cat "$files/$1")"; }
lacks() { ! finds -E -e "$2" "$files/$1" || fail "'$2' in: $(cat "$files/$1")"; }
play() { ctl stack "$@" --resolve-image never -c "$files/stack.yml" play; }
state() {
  api 1 /services | jq -c 'map(.Spec) | sort'
  api 1 /nodes | jq -c 'map([.ID, .Spec]) | sort'
  api 1 /tasks | jq -c 'map([.ID, .DesiredState]) | sort'
  ctl stack history -q play
}

ends 0 play deploy --safe --wait --timeout 90s
create private_db --label com.docker.stack.namespace=private --constraint node.hostname==node2 --publish 8461:80 \
  busybox:latest httpd -f
eventually 30 "the other stack's task" runs private_db 1
before=$(state)

echo "-- a plan, and --safe"
VERSION=2 ends 2 play plan
shows err '^Harm: .*play_web'
shows err 'cannot know'
lacks out 'Harm|rehearsal'
VERSION=2 ends 2 play plan --format json
is "the harm" outage "$(jq -r '.Rehearsal.Findings[] | select(.Severity == "harm") | .Kind' "$files/out")"
VERSION=2 ends 1 play deploy --safe
shows err 'leave out --safe'
PORT=8461 ends 2 play plan
shows err '^Refused: service play_web: .*8461'
PORT=8461 ends 1 play deploy
shows err '^Nothing was changed\.$'

echo "-- every refusal at once"
cat >"$files/bad.yml" <<'END'
services:
  a: {image: busybox:latest, deploy: {labels: {com.swarmd.no-such: "1"}}}
  b: {image: busybox:latest, deploy: {mode: replicated-job, labels: {com.swarmd.cron.after: absent}}}
  c: {image: busybox:latest, ports: ["8461:80"]}
END
ends 1 ctl stack plan --resolve-image never -c "$files/bad.yml" bad
is "the refused services" "bad_a bad_b bad_c" "$(grep -oP '^service \K\w+' "$files/err" | sort | xargs)"

echo "-- dry runs"
ends 0 ctl service update --dry-run --env-add A=1 play_web
shows out '^Harm: .*play_web'
ends 0 ctl service update --dry-run --env-add A=1 --update-order start-first play_web
shows out 'found no harm'
ends 1 ctl service update --dry-run --publish-add 8461:81 play_web
ends 1 ctl service update --dry-run --rollback play_web
shows out '^Refused: '
ends 0 ctl node update --dry-run --availability drain node2
shows out '^Harm: .*private_db'
ends 1 ctl node rm --dry-run node2 node3
shows out '^Refused: '
ends 0 ctl explain --without node2
shows out '^Harm: .*play_web'
ends 0 ctl explain --without node3 --format json
is "the harm without node3" 0 "$(jq '[.Findings[] | select(.Severity == "harm")] | length' "$files/out")"
ends 1 ctl explain --without nowhere

echo "-- limited callers"
limited=$(ctl token create -q --role deployer --stack play play-ci)
viewer=$(ctl token create -q --role viewer play-viewer)
ends 0 as "$limited" ctl explain --without node2 --format json
shows out play_web
lacks out 'private|8461'
PORT=8461 ends 1 as "$limited" play deploy
lacks err private
ends 1 as "$limited" ctl node update --dry-run --availability drain node2
# A viewer may not read revisions, so it can plan only a new stack.
ends 2 as "$viewer" ctl stack plan --resolve-image never -c "$files/stack.yml" fresh
shows err 'was not rehearsed'
is "the swarm after the rehearsals" "$before" "$(state)"

echo "-- deployments"
VERSION=2 ORDER=start-first ends 0 play deploy --safe --wait --timeout 90s
lacks err Harm
ends 1 ctl stack rollback --safe play
shows err 'leave out --safe'
VERSION=3 play deploy >"$files/out" 2>&1
is "the first line, and the count of harm" "Harm: 1" "$(head -c 5 "$files/out") $(grep -c '^Harm' "$files/out")"

echo "-- a release of a site and a worker that share uploads"
cat >"$files/app.yml" <<'END'
x-app: &app {image: busybox:latest, stop_signal: SIGKILL, volumes: ["uploads:/uploads"], environment: [VERSION]}
services:
  web: {<<: *app, command: httpd -f, ports: ["8462:80"], deploy: {update_config: {order: start-first, monitor: 1ms}}}
  worker: {<<: *app, command: sh -c "touch /uploads/one; sleep 1000", deploy: {update_config: {monitor: 1ms}}}
volumes: {uploads: {}}
END
VERSION=1 ends 0 ctl stack deploy --resolve-image never -c "$files/app.yml" app
for name in app_web app_worker; do eventually 30 "the task of $name" runs $name 1; done
VERSION=2 ends 0 ctl stack deploy --safe --resolve-image never -c "$files/app.yml" app
lacks err 'Harm|no effect'
ctl stack rm app >/dev/null
ctl token rm play-ci play-viewer >/dev/null
ctl service rm private_db >/dev/null
ctl stack rm --wait play >/dev/null
