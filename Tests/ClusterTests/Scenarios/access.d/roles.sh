# shellcheck shell=bash
# Roles and stack limits with real clients: a team deploys, reads and enters its own stack, and finds no other.
cat >"$CLUSTER_DIR/roles.conf" <<<"setting=hunter2"
cat >"$CLUSTER_DIR/roles.yml" <<'YAML'
version: "3.8"
services:
  web:
    image: busybox:latest
    command: [sh, -c, "echo started; exec sleep 1000"]
    environment: {DB_PASSWORD: hunter2}
    stop_signal: SIGKILL
    secrets: [key]
    configs: [conf]
    volumes: ["data:/data"]
    deploy: {placement: {constraints: [node.hostname == node1]}}
secrets: {key: {file: ./roles.conf}}
configs: {conf: {file: ./roles.conf}}
volumes: {data: {}}
YAML
since=$(date +%s)
viewer=$(ctl token create -q --role viewer roles-viewer)
deployer=$(ctl token create -q --role deployer --stack ours --stack ours2 roles-deployer)
operator=$(ctl token create -q --role operator --stack ours roles-operator)

ctl stack deploy --detach --resolve-image never -c "$CLUSTER_DIR/roles.yml" theirs >/dev/null
as "$deployer" ctl stack deploy --detach --resolve-image never -c "$CLUSTER_DIR/roles.yml" ours >/dev/null
as "$deployer" docker stack deploy --resolve-image never -c "$CLUSTER_DIR/roles.yml" ours2 >/dev/null
for stack in theirs ours ours2; do eventually 60 "stack $stack runs" runs "${stack}_web" 1; done
ours=$(docker ps -q -f name=ours_web)
theirs=$(docker ps -q -f name=theirs_web)

has_started() { as "$deployer" "$1" service logs ours_web | finds started; }
for client in ctl docker; do
  is "$client: the deployer's stacks" "ours ours2" "$(as "$deployer" $client stack ls --format '{{.Name}}' | xargs)"
  is "$client: the stack's tasks" "ours_web.1 node1" \
    "$(as "$deployer" $client stack ps --format '{{.Name}} {{.Node}}' ours)"
  eventually 20 "$client: the deployer reads the log" has_started $client
  refused 'no such|not found' as "$deployer" $client service logs theirs_web
  refused 'the right "logs"' as "$viewer" $client service logs ours_web
  refused 'the right "exec"' as "$deployer" $client exec "$ours" true
  is "$client: the operator's exec" DB_PASSWORD=hunter2 \
    "$(as "$operator" $client exec "$ours" env | grep DB_PASSWORD)"
  refused 'No such container' as "$operator" $client exec "$theirs" true
  is "$client: the viewer's environment" "DB_PASSWORD=<redacted>" \
    "$(as "$viewer" $client inspect ours_web | jq -r '.[0].Spec.TaskTemplate.ContainerSpec.Env[0]')"
done
is "a limited caller inspects without a type" ours_web \
  "$(as "$operator" docker inspect --format '{{.Spec.Name}}' ours_web)"
is "the operator's containers" "$ours" "$(as "$operator" docker ps -q)"
is "the operator's volumes" ours_data "$(as "$operator" docker volume ls -q)"
is "the operator's networks" "ingress ours_default" "$(as "$operator" docker network ls --format '{{.Name}}' | xargs)"
refused 'the right "administer"' as "$operator" docker run --rm busybox:latest true
refused 'the right "all stacks"' as "$operator" docker volume create ours_extra
refused 'the right "environment"' as "$viewer" ctl stack history ours
is "a viewer's format for nodes" Ready "$(as "$viewer" ctl node ls --format '{{.TLSStatus}}' | sort -u)"
as "$deployer" ctl stack history ours | finds deploy || fail "the deployer sees no revision"
as "$deployer" docker stack deploy --resolve-image never -c "$CLUSTER_DIR/roles.yml" ours2 >/dev/null

events=$(as "$operator" docker events --since "$since" --until "$(date +%s.%N)" \
  --format '{{.Type}} {{.Action}} {{.Actor.Attributes.name}}')
finds '^service create ours_web' <<<"$events" || fail "no event of the caller's service: $events"
finds '^container start ours_web' <<<"$events" || fail "no event of the caller's container: $events"
if finds -E 'theirs|ours2' <<<"$events"; then fail "events of another stack: $events"; fi

as "$deployer" docker stack rm theirs >/dev/null 2>&1 || true
is "the other stack after an attempt to remove it" 1 "$(running theirs_web)"
as "$deployer" ctl stack rm ours >/dev/null
as "$deployer" docker stack rm ours2 >/dev/null
ctl stack rm theirs >/dev/null
is "what remains of the stacks" "" "$({
  for kind in service secret config network; do docker $kind ls --format '{{.Name}}'; done
} | grep -E '^(ours|theirs)' || true)"
ctl token rm roles-viewer roles-deployer roles-operator >/dev/null
