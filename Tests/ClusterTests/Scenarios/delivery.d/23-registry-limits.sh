# A registry that counts pulls, limits them, and lets a login expire.
# shellcheck disable=SC2154  # run_parts sets $parts
work=$CLUSTER_DIR/limits host=127.0.0.1:5091
image=$host/app:latest
export DOCKER_CONFIG=$work/login
mkdir -p "$work"
htpasswd -Bbn ci first >"$work/passwords"
cat >"$work/registry.yml" <<END
version: 0.1
storage: {inmemory: {}}
http: {addr: "198.18.0.200:5091"}
auth: {htpasswd: {realm: test, path: $work/passwords}}
END
trap stop_servers EXIT
serve_in_background client docker-registry serve "$work/registry.yml"
for node in 1 2 3; do
  serve_in_background run $node python3 -B "$parts/outside/limiter.py" "$work" 5091 198.18.0.200:5091
done
log_in() { cluster ctl "$1" login -u ci --password-stdin $host <<<"$2"; }
for node in 1 2 3; do eventually 30 "the registry at node $node" log_in $node first; done
# publish VERSION: only the registry has the result.
publish() {
  cluster ctl 3 image import -c 'ENV PATH=/bin' -c "ENV VERSION=$1" - $image <"$CLUSTER_DIR/busybox.tar" >/dev/null
  cluster ctl 3 image push $image >/dev/null
  cluster ctl 3 image rm $image >/dev/null
}
# costs COUNT WHAT: the counted requests since the last call.
costs() { is "pulls for $2" "$1" "$(wc -l <"$work/counted")"; : >"$work/counted"; }
says() { finds -E "$1" "$work/out" || fail "'$1' is not in: $(cat "$work/out")"; }
deploy() { cluster ctl "$1" stack deploy --quiet --with-registry-auth -c "$work/stack.yml" "${@:2}" limits 2>"$work/out"; }
tasks() { ctl service ps -q limits_app; }
explains() { ctl explain "$1" >"$work/out" || true; finds -E "$2" "$work/out"; }
rejections() { api 1 /tasks | jq --arg reason "$1" '[.[] | select(.Status.Reason == $reason)] | length'; }
is_rejected() { [ "$(rejections "$1")" -ge "${2:-1}" ]; }
cat >"$work/stack.yml" <<END
services:
  app:
    image: $image
    command: sleep 999
    stop_grace_period: 0s
    deploy: {placement: {constraints: [node.hostname == node2]}, update_config: {monitor: 1s}}
END

echo "== a node asks only for what it lacks"
publish 1
: >"$work/counted"
deploy 1 --wait
costs 2 "the manager and the task"
first=$(tasks)
platforms() { ctl service inspect limits_app | jq -c '.[0].Spec.TaskTemplate.Placement.Platforms'; }
listed=$(platforms)
echo 'services: {app: {platform: linux}}' >"$work/platform.yml"
deploy 1 -c "$work/platform.yml"
[ "$(platforms)" != "$listed" ] || fail "the file's platform has no effect"
deploy 1
is "the platforms after the key has left the file" "$listed" "$(platforms)"
: >"$work/counted"
touch "$work/limited"
for node in 1 2 3; do
  deploy $node
  is "warnings of node $node" "" "$(cat "$work/out")"
done
cluster ctl 3 service update -d --with-registry-auth --image $image limits_app >/dev/null
cluster docker 2 service update -d --with-registry-auth --image $image limits_app >/dev/null
cluster ctl 2 image pull $image >/dev/null
costs 0 "an unchanged image"
is "the tasks" "$first" "$(tasks)"

echo "== a deployment says that it keeps the earlier image"
publish 2
keeps() { says "service limits_app keeps its earlier image.*$1"; ! finds independently "$work/out" || fail "Docker's warning"; }
exits() { local status=0; "${@:2}" || status=$?; is "the status without the new image" "$1" $status; }
exits 3 deploy 1 --wait
keeps 'has moved to sha256.*pull rate limit'
says 'limits pulls.*mirror'
ctl stack plan -q --with-registry-auth -c "$work/stack.yml" limits 2>"$work/out" >/dev/null
keeps 'pull rate limit'
exits 1 ctl service update -dq --with-registry-auth --image $image limits_app 2>"$work/out" >/dev/null
keeps 'pull rate limit'
costs 3 "three refusals"
exits 3 ctl stack deploy -q --with-registry-auth=false -c "$work/stack.yml" limits 2>"$work/out"
keeps 'access denied'
plan=$(jq -n --rawfile file "$work/stack.yml" '{Files: {"stack.yml": ($file | @base64)}}' |
  api 1 /swarmd/stacks/limits/plan --json @- | jq -r .ID)
is_planned() { api 1 "/swarmd/operations/$plan" >"$work/out"; jq -e '.State != "running"' "$work/out"; }
eventually 30 "the dashboard's plan" is_planned
keeps 'login under Options'
is "the tasks" "$first" "$(tasks)"

echo "== tasks name the limit, and do not keep asking"
create limited --with-registry-auth --restart-delay 200ms --constraint node.hostname==node1 $image sleep 999
eventually 30 "three rejections" is_rejected registry-limit 3
costs 1 "the rejected tasks"
eventually 10 "the remedy" explains limited 'Wait for the limit'
rm "$work/limited"
eventually 60 "the task after the limit" runs limited 1
deploy 1 --wait
is "the new image" VERSION=2 "$(ctl service exec limits_app env | grep VERSION)"

echo "== a missing tag, a missing login and an expired login"
publish 3
on_third=(--restart-delay 1s --constraint node.hostname==node3)
echo "services: {a: {image: '$host/app:typo'}, b: {image: '$host/none:1'}, c: {image: '$host/app:typo'}}" >"$work/typo.yml"
ctl stack deploy --dry-run -q --with-registry-auth -c "$work/typo.yml" typo 2>"$work/out" >/dev/null || [ $? = 2 ]
says "pull images $host/app:typo, $host/none:1, because the registry has no such tag"
ctl stack deploy --dry-run --with-registry-auth=false -c "$work/typo.yml" typo 2>"$work/out" >/dev/null || [ $? = 2 ]
says "because the registry needs a login"
create missing --with-registry-auth "${on_third[@]}" $host/app:typo sleep 999
eventually 30 "the missing tag" explains missing 'registry does not have it'
create anonymous "${on_third[@]}" $image sleep 999
eventually 30 "the missing login" is_rejected registry-login-required
ctl service rm missing anonymous limited >/dev/null
htpasswd -Bbn ci second >"$work/passwords"
exits 3 deploy 1
keeps 'refused the credentials'
says 'login has expired'
create expired --with-registry-auth "${on_third[@]}" $image sleep 999
eventually 30 "the expired login" is_rejected registry-login-refused
eventually 10 "the remedy" explains expired "renew the login.*login $host.*--with-registry-auth expired"
log_in 1 second >/dev/null 2>&1
ctl service update -d --with-registry-auth expired >/dev/null
eventually 30 "the task with the new login" runs expired 1
ctl service rm expired >/dev/null
ctl stack rm limits >/dev/null
