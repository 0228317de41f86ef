# Images from one node to a registry, by both clients, and from there to another node.
source "$(dirname "$0")/common.sh"
registry=$CLUSTER_DIR/registry host=198.18.0.200:5000
export PATH=$registry:$PATH
# Nothing listens at the proxy, so Docker Hub is reachable only through the mirror.
DAEMON_WRAP="env HTTPS_PROXY=http://ann:s3cret@198.18.0.200:3128 NO_PROXY=198.18.0.0/24" \
  DAEMON_ARGS="--insecure-registry 198.18.0.0/24 --registry-mirror http://$host --registry-auth-file $registry/node.json" \
  cluster up 2 --managers 1 >/dev/null
mkdir -p "$registry"
htpasswd -Bbn tester secret >"$registry/passwords"
cat >"$registry/config.yml" <<END
version: 0.1
log: { level: error }
storage: { filesystem: { rootdirectory: $registry/storage }, delete: { enabled: true } }
auth: { htpasswd: { realm: here, path: $registry/passwords } }
http: { addr: "$host" }
END
cluster client docker-registry serve "$registry/config.yml" >"$registry/log" 2>&1 &
answers() { cluster client curl -s -o /dev/null "http://$host/v2/"; }
eventually 10 "the registry" answers
export DOCKER_CONFIG=$CLUSTER_DIR/login

echo "== by docker"
docker tag busybox:latest "$host/team/app:1"
if docker push "$host/team/app:1" >"$registry/out" 2>&1; then fail "a push without a login"; fi
grep -qi 'unauthorized\|denied\|no basic auth' "$registry/out" || fail "a push without a login says: $(cat "$registry/out")"
docker login -u tester -p secret "$host" >/dev/null 2>&1
docker push "$host/team/app:1" >"$registry/out" || fail "push: $(cat "$registry/out")"
digest=$(sed -n 's/^1: digest: \(sha256:[0-9a-f]*\) size: [0-9]*$/\1/p' "$registry/out")
[ -n "$digest" ] || fail "the push does not say its digest: $(cat "$registry/out")"
is "the image's digests" "$host/team/app@$digest" "$(docker inspect -f '{{range .RepoDigests}}{{println .}}{{end}}' "$host/team/app:1" | grep team)"

echo "== by swarmctl"
ctl image tag busybox:latest "$host/team/app:2"
ctl image push "$host/team/app:2" >"$registry/out" || fail "image push: $(cat "$registry/out")"
grep -q 'Layer already exists' "$registry/out" || fail "a layer was sent twice: $(cat "$registry/out")"
is "what --quiet prints" "$host/team/app" "$(ctl image push --quiet --all-tags "$host/team/app")"
is "the registry's tags" '["1","2"]' "$(cluster client curl -s -u tester:secret "http://$host/v2/team/app/tags/list" | jq -c '.tags | sort')"

echo "== on another node, by digest"
docker service create -d --with-registry-auth --name app --stop-grace-period 1s --constraint node.hostname==node2 "$host/team/app@$digest" sleep 1000 >/dev/null 2>&1
eventually 30 "the service" runs app 1

echo "== by the pipelines' script, with a login of its own"
cat >"$registry/stack.yml" <<END
services:
  app:
    image: $host/team/app:2
    command: sleep 1000
    stop_grace_period: 0s
    deploy: {update_config: {monitor: 1s}, placement: {constraints: [node.hostname==node2]}}
END
token=$(ctl token create -q --role deployer --stack ci ci)
pipeline() {
  env "PATH=$SWARM_BIN:$PATH" "SWARM_HOST=$(cluster sock 1)" "SWARMCTL_TOKEN=$token" "DOCKER_CONFIG=$registry/runner" \
    DEPLOY_TIMEOUT=60s "DEPLOY_REGISTRY=$host" DEPLOY_REGISTRY_USER=tester "DEPLOY_REGISTRY_PASSWORD=$1" \
    sh "$root/Compose/pipelines/deploy.sh" ci "$registry/stack.yml" >"$registry/out" 2>&1
}
if pipeline wrong; then fail "deploy.sh with a wrong password"; fi
finds 'login to .* failed' "$registry/out" || fail "deploy.sh with a wrong password says: $(cat "$registry/out")"
pipeline secret || fail "deploy.sh: $(cat "$registry/out")"
ctl service inspect -f '{{.Spec.TaskTemplate.ContainerSpec.Image}}' ci_app | finds @sha256: ||
  fail "the private image was not resolved"
[ ! -e "$registry/runner" ] || fail "the login stays on the runner"
ctl stack rm ci >/dev/null

echo "== a login is sent if the tasks need it"
deploy() { ctl stack deploy -c "$registry/stack.yml" "$@" auto >"$registry/out" 2>&1; }
says() { finds -E "$1" "$registry/out" || fail "'$1' is not in: $(cat "$registry/out")"; }
image_of() { ctl service inspect -f '{{.Spec.TaskTemplate.ContainerSpec.Image}}' auto_app; }
# make NODE VERSION
make() { cluster ctl "$1" image import -c 'ENV PATH=/bin' -c "ENV V=$2" - "$host/team/own:1" <"$CLUSTER_DIR/busybox.tar" >/dev/null; }
push() { cluster ctl "$1" image push "$host/team/own:1" | grep -o 'sha256:[0-9a-f]\{64\}' | tail -1; }
runs_version() { ctl service exec auto_app env | finds -x "V=$1"; }
sed -i 's|team/app:2|team/own:1|' "$registry/stack.yml"
make 1 pushed
pushed=$(push 1)
if DOCKER_CONFIG=$registry/nobody deploy; then fail "a deployment without a login"; fi
says "service auto_app cannot start.*swarmctl login $host"
is "the objects of a refused deployment" "" "$(ctl service ls -q -f name=auto)$(ctl network ls -q -f name=auto)"
deploy --dry-run --with-registry-auth=false || [ $? = 2 ]
deploy
says "Sending your login for $host with service auto_app"
is "the pushed image" "$host/team/own:1@$pushed" "$(image_of)"
eventually 30 "the private image" runs_version pushed

echo "== a manager's tag counts until it moves in the registry"
make 1 own
deploy
eventually 30 "the manager's image" runs_version own
make 2 elsewhere
moved=$(push 2)
deploy
if finds Sending "$registry/out"; then fail "a stored login that works was replaced"; fi
is "the image after a push from elsewhere" "$host/team/own:1@$moved" "$(image_of)"
ctl stack rm auto >/dev/null

echo "== a credential helper in swarmctl"
cat >"$registry/docker-credential-test" <<END
#!/bin/sh
case \$1 in
  store) cat >"$registry/stored" ;;
  get) cat "$registry/stored" 2>/dev/null || { echo "credentials not found in native keychain"; exit 1; } ;;
  erase) rm "$registry/stored" ;;
esac
END
chmod +x "$registry/docker-credential-test"
jq '.credsStore = "test"' "$DOCKER_CONFIG/config.json" >"$registry/out" && cp "$registry/out" "$DOCKER_CONFIG/config.json"
is "the output of login" "Login Succeeded" "$(ctl login -u tester --password-stdin "$host" <<<secret 2>&1)"
is "the helper's login" "$host tester secret" "$(jq -r '"\(.ServerURL) \(.Username) \(.Secret)"' "$registry/stored")"
is "the file's login" "{}" "$(jq -c ".auths[\"$host\"]" "$DOCKER_CONFIG/config.json")"
ctl image push --quiet "$host/team/app:2" >/dev/null || fail "a push with the helper's login"

echo "== a node's helper replaces expired credentials, and a task follows a moved tag"
publish() {
  ctl image import -c 'ENV PATH=/bin' -c "ENV BUILD=$1" - "$host/team/moving:latest" <"$CLUSTER_DIR/busybox.tar"
  ctl image push --quiet "$host/team/moving:latest"
} >/dev/null
runs_build() { cluster ctl 2 exec "$(cluster ctl 2 ps -q --filter name=moving)" env | finds -x "BUILD=$1"; }
publish 1
mkdir "$registry/expired"
echo "{\"auths\": {\"$host\": {\"auth\": \"$(printf tester:expired | base64)\"}}}" >"$registry/expired/config.json"
echo "{\"credHelpers\": {\"$host\": \"test\"}}" >"$registry/node.json"
DOCKER_CONFIG=$registry/expired ctl service create -d --with-registry-auth --no-resolve-image --name moving \
  --stop-grace-period 0s --constraint node.hostname==node2 "$host/team/moving" sleep 1000 >/dev/null
eventually 30 "the first build" runs_build 1
publish 2
ctl service update -d --force moving >/dev/null
eventually 30 "the second build" runs_build 2

echo "== a mirror and a proxy"
is "the mirrors and the proxy in info" "[http://$host/] http://xxxxx:xxxxx@198.18.0.200:3128" \
  "$(docker info -f '{{.RegistryConfig.Mirrors}} {{.HTTPSProxy}}')"
ctl info | finds -x "  http://$host/" || fail "swarmctl info does not list the mirror"
cluster docker 2 pull -q team/app:1 >/dev/null || fail "a pull from Docker Hub's mirror"
if cluster docker 2 pull team/absent >"$registry/out" 2>&1; then fail "a pull of an image that does not exist"; fi
grep -q 'through the proxy 198.18.0.200:3128.*connection refused.*mirror.*manifest unknown' "$registry/out" ||
  fail "a failed pull prints: $(cat "$registry/out")"
if { cat "$registry/out"; cluster logs 1; cluster logs 2; } | finds s3cret; then fail "the proxy's password was printed"; fi

ctl logout "$host" >/dev/null
[ ! -e "$registry/stored" ] || fail "logout left the login in the helper"
is "the file's logins after logout" "{}" "$(jq -c .auths "$DOCKER_CONFIG/config.json")"
