# Migrates a stack from Docker, directly and from a file. migration.sh tests the way through ssh.
# shellcheck shell=bash disable=SC2154  # common.sh sets $root
oracle() { CLUSTER_NAME=$CLUSTER_NAME-o CLUSTER_DIR=$CLUSTER_DIR-oracle "$root/Scripts/trials.d/docker-cluster" "$@"; }
use_newest_client
trap 'oracle down' EXIT
oracle up 1 >/dev/null
example_home=$(mktemp -d "$CLUSTER_DIR/examples-XXXXXX")
write_example password example
write_example shop.yml 'version: "3.8"
services:
  web:
    image: busybox:latest
    command: httpd -f -h /etc
    stop_signal: SIGKILL
    secrets: [password]
    deploy: {endpoint_mode: dnsrr}
networks:
  default: {ipam: {config: [{subnet: 10.7.0.0/24}]}}
secrets:
  password: {file: password}'
oracle docker 1 stack deploy --detach --resolve-image never -c "$example_home/shop.yml" shop >/dev/null
source_runs() { oracle docker 1 service ps shop_web --format '{{.CurrentState}}' | finds ^Running; }
eventually 60 "the service under Docker" source_runs

remove_copy() {
  ctl service rm shop_web >/dev/null
  eventually 30 "the network is free" ctl network rm shop_default
}
move_on_same_machine() {
  remove_copy
  stand_in unix:///var/run/docker.sock "$(oracle sock 1)"
}
stand_in ssh://root@old-manager "$(oracle sock 1)"
run_examples coming-from-docker-swarm.md
remove_copy
ctl secret rm shop_password >/dev/null
