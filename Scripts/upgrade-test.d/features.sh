# The feature level during and after an upgrade. `old` and `new` are the directories of the two releases.
# shellcheck disable=SC2154
gated_service=(service create --detach --quiet --no-resolve-image --stop-grace-period 1s --name gated --mode global
  --label com.swarmd.container.shm-size=8m busybox:latest sleep 1000000)

# automated NODE NAME FLAGS...: creates a service with options of level 5.
automated() {
  SWARM_BIN=$new cluster ctl "$1" service create --detach --quiet --no-resolve-image --stop-grace-period 1s --init \
    --name "${@:2}" busybox:latest sleep 1000000
}
autoscaled=(--autoscale-max 2 --autoscale-memory 1k --autoscale-interval 1s)
scheduled=(--mode replicated-job --cron-schedule '@every 1s')
needs_automation() {
  local message
  ! message=$("$@" 2>&1) || fail "accepted beside an older node: $*"
  finds 'needs feature level 5' <<<"$message" || fail "$*: refused for another reason: $message"
}
# check_automation_refused NODE: the upgraded manager NODE refuses the features of level 5.
check_automation_refused() {
  local context=$CLUSTER_DIR/context
  mkdir -p "$context"
  echo 'FROM busybox:latest' >"$context/Dockerfile"
  needs_automation automated "$1" autoscaled "${autoscaled[@]}"
  needs_automation automated "$1" scheduled "${scheduled[@]}"
  needs_automation automated "$1" packed --placement-strategy binpack
  SWARM_BIN=$new needs_automation cluster ctl "$1" service rebalance web
  SWARM_BIN=$new needs_automation cluster ctl "$1" build -t built "$context"
}
has_run() { ctl service ps --format '{{.CurrentState}}' "$1" | finds '^Running'; }
# The autoscaler and the schedules work, and record their level.
check_automation() {
  automated 1 autoscaled "${autoscaled[@]}" >/dev/null
  automated 1 scheduled "${scheduled[@]}" >/dev/null
  eventually 60 "the autoscaler's step" runs autoscaled 2
  eventually 60 "a scheduled run" has_run scheduled
  is "the level in use" 5 "$(ctl swarm features --format '{{.LevelInUse}}')"
}

# has_levels NODE LEVEL OUTDATED: that manager reports the swarm's level, and exactly these hosts at level 1.
has_levels() {
  [ "$(api "$1" /swarmd/features | jq -r '[.Level] + ([.Nodes[] | select(.Level == 1).Hostname] | sort) | join(" ")')" \
    = "$(xargs <<<"$2 $3")" ]
}

# check_feature_level NODE OUTDATED: the upgraded manager NODE refuses a new feature while any host is outdated.
check_feature_level() {
  local message
  # A release with extensions has at least level 5, so none of these features is refused beside it.
  if [ -z "$2" ] || has_extensions; then
    eventually 30 "the feature level to rise" has_levels "$1" $((${#2} ? ${release_levels[$release]} : tree_level)) ""
    SWARM_BIN=$new cluster ctl "$1" swarm features
    return
  fi
  eventually 30 "node $1 to know the levels" has_levels "$1" 1 "$2"
  ! message=$(SWARM_BIN=$new cluster ctl "$1" "${gated_service[@]}" 2>&1) || fail "a new feature was accepted beside $2"
  echo "$message"
  is "the nodes to upgrade" "$2" "$(grep -oE 'node[0-9] ' <<<"$message" | sort | xargs)"
  check_automation_refused "$1"
}

has_small_shm() { [ "$(in_service "$1" gated df -k /dev/shm | awk 'NR == 2 { print $2 }')" = 8192 ]; }

# The feature works on every node. From then on, the old release cannot join.
check_new_feature() {
  local node message
  ctl "${gated_service[@]}" >/dev/null
  eventually 60 "the service with the new option to run" runs gated 3
  for node in 1 2 3; do has_small_shm "$node" || fail "node $node ignores the new option"; done
  is "the level in use" 2 "$(ctl swarm features --format '{{.LevelInUse}}')"
  check_automation
  SWARM_BIN=$old cluster add 4
  ! message=$(cluster ctl 4 swarm join --token "$(ctl swarm join-token -q worker)" 198.18.0.11:2377 2>&1) ||
    fail "the old release joined a swarm that uses a newer feature"
  echo "$message"
  finds 'supports level 1: upgrade it' <<<"$message" || fail "the old release was refused without the reason"
}

# The swarm finds the volume of a task that the release started, and does with lost volumes what the release did.
check_volumes() {
  local on_loss=start-empty
  eventually 30 "the running service's volume to be tracked" reports '/swarmd/volumes?name=data' \
    '.Volumes[0] | .State == "ok" and .Node == "node1" and .Generation == 1 and .Users[0].Running'
  if has_volumes; then on_loss="wait"; fi
  is "the swarm's setting for lost volumes" $on_loss "$(api 1 /swarmd/volume-settings | jq -r .OnLoss)"
  is "containers after their volumes were tracked" "$containers_before" "$(containers)"
}
