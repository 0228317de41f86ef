# Egress lists and a sidecar, which every leader must enforce whatever its release. Source it after extensions.sh.
# The check replaces tasks, so the comparisons of tasks and containers leave out the stack `watched`.
# shellcheck disable=SC2154
in_watched=(--label com.docker.stack.namespace=watched)
# A service's own list has the first port, the stack's list also the second, and no list has the third.
own_port=9011 stack_port=9012 closed_port=9013

leader() { ctl node ls --format '{{.Hostname}} {{.ManagerStatus}}' | sed -n 's/^node\(.\) Leader$/\1/p'; }
has_leader() { [ -n "$(leader)" ]; }
# hand_leadership_to NODE: the third manager misses a write, so only NODE can win once the leader has stopped.
hand_leadership_to() {
  local former third
  eventually 30 "a leader" has_leader
  former=$(leader)
  [ "$former" != "$1" ] || return 0
  third=$((6 - former - $1))
  cluster stop $third TERM
  cluster ctl "$former" config create "handed-over-$SECONDS" - <<<"$1" >/dev/null
  cluster stop "$former" TERM
  SWARM_BIN=${programs[third]} cluster start $third
  eventually 30 "node $1 to be elected" cluster ctl "$1" node ls
  start_with "${programs[former]}" "$former"
  is "the leader" "$1" "$(leader)"
}

create_watched() {
  local port
  for port in $own_port $stack_port $closed_port; do cluster client busybox httpd -p "$port" -h "$CLUSTER_DIR/outside"; done
  ctl policy set --allow-to "$outside:$own_port-$stack_port" watched
  create_service watched_app "${in_watched[@]}" --mode global --allow-to "$outside:$own_port"
  program='exec httpd -f -p 81 -h /www' create_service watched_proxy "${in_watched[@]}" --sidecar-of watched_app
  eventually 60 "a sidecar on every node" runs watched_proxy 3
}

container_of() { cluster ctl "$1" ps --quiet --filter "name=^$2\."; }
# connects NODE SERVICE HOST PORT
connects() { in_service "$1" "$2" nc -w 1 "$3" "$4" -e true; }
# check_egress NODE SERVICE ALLOWED_PORT BLOCKED_PORT
check_egress() {
  eventually 30 "$2 on node $1 to reach the port on its egress list" connects "$1" "$2" "$outside" "$3"
  cluster run "$1" busybox nc -w 5 "$outside" "$4" -e true || fail "node $1 itself does not reach port $4"
  ! connects "$1" "$2" "$outside" "$4" 2>/dev/null || fail "$2 on node $1 reaches a port that is not on its egress list"
  # That refusal would also come from a container that has ended.
  eventually 30 "$2 on node $1 to reach the port on its egress list again" connects "$1" "$2" "$outside" "$3"
}
# has_new_pair NODE FORMER_PARTNER: another partner runs there, and its sidecar answers it on loopback.
has_new_pair() {
  local partner
  partner=$(container_of "$1" watched_app)
  [[ -n $partner && $partner != "$2" ]] && fetches "$1" "$partner" http://127.0.0.1:81 "$page"
}

# check_leader NODE DIRECTORY: that node leads with those programs, and the tasks that it creates get lists and sidecars.
check_leader() {
  local node partners=()
  hand_leadership_to "$1"
  check_program "$2" "$1"
  for node in "${nodes[@]}"; do
    check_egress "$node" watched_app $own_port $stack_port
    partners[node]=$(container_of "$node" watched_app)
    cluster ctl "$node" kill "${partners[node]}" >/dev/null
  done
  create_service watched_new "${in_watched[@]}" --mode global >/dev/null
  for node in "${nodes[@]}"; do
    eventually 60 "a new partner with its sidecar on node $node" has_new_pair "$node" "${partners[node]}"
    check_egress "$node" watched_app $own_port $stack_port
    check_egress "$node" watched_new $stack_port $closed_port
  done
  eventually 30 "one sidecar for each partner" runs watched_proxy 3
  ctl service rm watched_new >/dev/null
  is "the leader after the checks" "$1" "$(leader)"
}
