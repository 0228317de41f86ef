# The verbs of `stack`.
# shellcheck shell=bash disable=SC2154 # newest-client.sh defines `work`.
cat >"$work/stack.yml" <<'YAML'
services:
  web:
    image: busybox:latest
    command: httpd -f
    stop_signal: SIGKILL
    dns: [192.0.2.1]
    ports: [{published: 8081, target: 80}, {published: 8081, target: 80, protocol: UDP}]
    secrets: [page]
    configs: [page]
    deploy: {replicas: "${COUNT:-1}", update_config: {monitor: 100ms}}
networks: {default: {ipam: {config: [{subnet: 10.32.0.0/24}]}}}
secrets: {page: {file: stack.yml}}
configs: {page: {file: stack.yml}}
YAML
deploy=(stack deploy --resolve-image never --compose-file "$work/stack.yml")
shows 'replicas: 1' stack config --compose-file "$work/stack.yml"
shows 'Creating service shop_web' "${deploy[@]}" --detach=false --quiet shop
COUNT=2 shows 'Updating service shop_web' "${deploy[@]}" --detach --prune shop
eventually 20 "the stack's second task" runs shop_web 2
shows '^shop +1' stack ls
prints '{"Name":"shop","Services":"1"}' stack ls --format json
lists shop_web stack services shop
prints 2/2 stack services --filter name=shop_w --format '{{.Replicas}}' shop
lists 'shop_web\.2' stack ps shop
shows '^[a-z0-9]{25} +shop_web\.1' stack ps --no-trunc --filter desired-state=running --filter node=node1 shop
shows 'Removing network shop_default' stack rm --detach=false shop
prints '' stack ls --format '{{.Name}}'
