# A release command, and a migration job in a rollback. Like real tools, the migration refuses a newer schema.
# shellcheck shell=bash
files=$(mktemp -d "$CLUSTER_DIR/release-XXXXXX")
cat >"$files/migrate.sh" <<'END'
[ "$(cat /run/secrets/password)" = sesame ] || exit 9
if [ "$VERSION" = broken ]; then echo "column does not exist" >&2; exit 7; fi
[ "$(tail -n 1 "$1" 2>/dev/null || echo 0)" -le "$VERSION" ] || exit 8
echo "$VERSION" >>"$1"
END
printf sesame >"$files/password"
cat >"$files/stack.yml" <<'END'
x-app: &app
  image: busybox:latest
  command: sleep 1000
  stop_signal: SIGKILL
  environment: [VERSION]
  secrets: [password]
  configs: [migrate]
  volumes: ["data:/data"]
  deploy:
    placement: {constraints: [node.hostname == node2]}
    update_config: {monitor: 1ms, order: start-first}
services:
  web:
    <<: *app
    x-swarmd: {release.command: sh /migrate /data/command}
  worker:
    <<: *app
    depends_on: {job: {condition: service_completed_successfully}}
  job:
    <<: *app
    command: sh /migrate /data/job
    deploy:
      mode: replicated-job
      restart_policy: {condition: none}
      placement: {constraints: [node.hostname == node2]}
volumes: {data: }
secrets: {password: {file: ./password}}
configs: {migrate: {file: ./migrate.sh}}
END
deploy() { VERSION=$1 ctl stack deploy -q --wait --timeout 90s --resolve-image never -c "$files/stack.yml" rel; }
tasks() { ctl stack ps -q --filter desired-state=running rel | sort | xargs; }
# Prints the versions of the two services, and then those for which the command and the job have run.
# shellcheck disable=SC2016
state() {
  ctl service exec rel_worker sh -c 'echo $VERSION'
  ctl service exec rel_web sh -c 'echo $VERSION command $(cat /data/command) job $(cat /data/job)'
}

refused 'exited with 7|non-zero exit \(7\)' deploy broken
is "the tasks of a service whose first command has failed" "" "$(ctl service ps -q rel_web)"
deploy 1 >/dev/null
before=$(tasks)
refused 'column does not exist' deploy broken
is "the tasks after a failed command" "$before" "$(tasks)"
ctl explain rel_web | finds 'release command exited with 7' || fail "explain lacks the command's failure"
deploy 2 >/dev/null
is "the state after two releases" "2 2 command 1 2 job 1 2" "$(state | xargs)"

ctl stack rollback -q --to 2 --wait --timeout 90s --no-image-check rel >/dev/null
is "the state after a rollback" "1 1 command 1 2 job 1 2" "$(state | xargs)"
deploy 2 >/dev/null
is "the state after the newer files" "2 2 command 1 2 2 job 1 2 2" "$(state | xargs)"
ctl stack rm --wait rel >/dev/null
