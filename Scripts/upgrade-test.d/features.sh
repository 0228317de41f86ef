# The feature level during and after an upgrade. `old` and `new` are the directories of the two releases.
# shellcheck disable=SC2154
gated_service=(service create --detach --quiet --no-resolve-image --stop-grace-period 1s --name gated --mode global
  --label com.swarmd.container.shm-size=8m busybox:latest sleep 1000000)

# has_levels NODE LEVEL OUTDATED: that manager reports the swarm's level, and exactly these hosts at level 1.
has_levels() {
  [ "$(api "$1" /swarmd/features | jq -r '[.Level] + ([.Nodes[] | select(.Level == 1).Hostname] | sort) | join(" ")')" \
    = "$(xargs <<<"$2 $3")" ]
}

# check_feature_level NODE OUTDATED: the upgraded manager NODE refuses a new feature while any host is outdated.
check_feature_level() {
  local message
  if [ -z "$2" ]; then
    eventually 30 "the feature level to rise" has_levels "$1" 5 ""
    SWARM_BIN=$new cluster ctl "$1" swarm features
    return
  fi
  eventually 30 "node $1 to know the levels" has_levels "$1" 1 "$2"
  ! message=$(SWARM_BIN=$new cluster ctl "$1" "${gated_service[@]}" 2>&1) || fail "a new feature was accepted beside $2"
  echo "$message"
  is "the nodes to upgrade" "$2" "$(grep -oE 'node[0-9] ' <<<"$message" | sort | xargs)"
}

has_small_shm() { [ "$(in_service "$1" gated df -k /dev/shm | awk 'NR == 2 { print $2 }')" = 8192 ]; }

# The feature works on every node. From then on, the old release cannot join.
check_new_feature() {
  local node message
  ctl "${gated_service[@]}" >/dev/null
  eventually 60 "the service with the new option to run" runs gated 3
  for node in 1 2 3; do has_small_shm "$node" || fail "node $node ignores the new option"; done
  is "the level in use" 2 "$(ctl swarm features --format '{{.LevelInUse}}')"
  SWARM_BIN=$old cluster add 4
  ! message=$(cluster ctl 4 swarm join --token "$(ctl swarm join-token -q worker)" 198.18.0.11:2377 2>&1) ||
    fail "the old release joined a swarm that uses a newer feature"
  echo "$message"
  finds 'supports level 1: upgrade it' <<<"$message" || fail "the old release was refused without the reason"
}
