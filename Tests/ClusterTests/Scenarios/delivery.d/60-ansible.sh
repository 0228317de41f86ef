# The Ansible role forms a swarm of two managers and a worker from new nodes.
# shellcheck disable=SC2154
files=$(mktemp -d "$CLUSTER_DIR/ansible-XXXXXX")
for node in 4 5 6; do
  cluster add $node >/dev/null
  [ $node != 4 ] || echo '[swarmd_managers]'
  [ $node != 6 ] || echo '[swarmd_workers]'
  echo "node$node swarmd_socket=$(cluster sock $node) swarmd_advertise_addr=198.18.0.1$node"
done >"$files/inventory.ini"
play() {
  cluster client env "PATH=$SWARM_BIN:$PATH" LC_ALL=C.UTF-8 "ANSIBLE_HOME=$files" ANSIBLE_GATHERING=explicit \
    ANSIBLE_PIPELINING=true ansible-playbook -i "$files/inventory.ini" --connection local --tags swarmd_swarm \
    -e ansible_become=false -e ansible_python_interpreter=/usr/bin/python3 "$@" "$root/Compose/ansible/site.yml" \
    </dev/null 2>&1 | cat
}
refused 'Include all managers' play --limit node5
output=$(play --limit all) || fail "the playbook: $output"
is_formed() {
  [ "$(cluster ctl 4 node ls --format '{{.Hostname}} {{.Status}} {{.ManagerStatus}}' | sort | xargs)" = \
    "node4 Ready Leader node5 Ready Reachable node6 Ready" ]
}
eventually 30 "the swarm is formed" is_formed
output=$(play --limit all) || fail "the second run: $output"
is "the hosts that a second run leaves unchanged" 3 "$(grep -c ' changed=0 ' <<<"$output")"
for node in 4 5 6; do cluster kill $node >/dev/null; done
