# The feature level during and after an upgrade, and a change that waits for an admin. Source it after safeguards.sh.
# shellcheck disable=SC2154
walled_port=8087
# It is the release's until the swarm stores something that the release would get wrong.
level_in_use=${release_levels[$release]}

# has_levels NODE LEVEL: that manager reports this level of the swarm, and the expected level in use.
has_levels() { [ "$(api "$1" /swarmd/features | jq -r '"\(.Level) \(.LevelInUse)"')" = "$2 $level_in_use" ]; }
# knows_nodes NODE LEVELS: the levels of node 1 to node 3, as that manager reports them.
knows_nodes() { [ "$(api "$1" /swarmd/features | jq '.Nodes | sort_by(.Hostname)[].Level' | xargs)" = "$2" ]; }
# check_levels LEVEL: every manager knows what each node runs, and reports that level of the swarm.
check_levels() {
  local node levels=()
  for node in "${nodes[@]}"; do
    if [ "${programs[node]}" = "$old" ]; then levels+=("${release_levels[$release]}"); else levels+=("$tree_level"); fi
  done
  for node in "${nodes[@]}"; do
    eventually 30 "node $node to know the levels ${levels[*]}" knows_nodes "$node" "${levels[*]}"
    eventually 30 "level $1 on node $node" has_levels "$node" "$1"
  done
}

# walled_answers NODE
walled_answers() { [ "$(cluster client curl -fsS -m 3 "http://198.18.0.1$1:$walled_port")" = "$page" ]; }
# Node 3 gets a rule that would block the port, and the release holds it back.
create_pending_change() {
  create_service walled --publish $walled_port:80 >/dev/null
  cluster stop 3 TERM
  hold_user_chain 3 $walled_port
  start_with "$old" 3
  eventually 30 "node 3 to hold its rule back" holds_user_chain 3
  eventually 60 "the port that the rule would block" walled_answers 3
}

names_held_rule='tostring | contains("DOCKER-USER") and contains("node3")'
lists_held_rule() {
  api "$1" /swarmd/features | jq -e "[.PendingChanges[] | {Subject, Text}] | length == 3
    and map(select($names_held_rule | not).Subject) == [\"stack bank\", \"stack guard\"]"
}
doctor_names_held_rule() { { SWARM_BIN=$new ctl doctor --format json || true; } | jq -e "any(.Findings[]; $names_held_rule)"; }
# All nodes run this tree. The rule and the metadata access of the limited stacks are pending, and keep the level down.
check_pending_change() {
  local node deadline
  for node in "${nodes[@]}"; do eventually 30 "node $node to list the rule as the pending change" lists_held_rule "$node"; done
  eventually 30 "the doctor of node 1 to name the rule of node 3" doctor_names_held_rule
  # A level that rises by mistake may take some heartbeats to do so.
  deadline=$((SECONDS + 15))
  while [ $SECONDS -lt $deadline ]; do
    has_levels 1 "${release_levels[$release]}" || fail "the level has changed without a confirmation: $(api 1 /swarmd/features)"
    walled_answers 3 || fail "the rule in DOCKER-USER acts without a confirmation"
    sleep 1
  done
}

rule_acts() { jumps_to_user_chain 3 && ! walled_answers 3 2>/dev/null && walled_answers 1 && serves http://198.18.0.13:8080 "$page"; }
confirm_pending_change() {
  SWARM_BIN=$new ctl swarm features --confirm
  check_levels "$tree_level"
  eventually 30 "the rule to block its port on node 3, and nothing else" rule_acts
  reports /swarmd/features '.PendingChanges | length == 0' || fail "changes are pending after the confirmation"
  expect_imposed_rules
}
# The confirmation writes the closed metadata service into these stacks' services, and an old leader takes it out again.
# Both give them new versions.
expect_imposed_rules() {
  jq --argjson now "$(api 1 /services)" '
    reduce ($now[] | select(.Spec.Labels["com.docker.stack.namespace"] | IN("bank", "guard"))) as $service
      (.; .services[$service.ID] += ($service | {Version, UpdatedAt}))' \
    "$CLUSTER_DIR/objects.json" >"$CLUSTER_DIR/now.json"
  mv "$CLUSTER_DIR"/{now,objects}.json
}
