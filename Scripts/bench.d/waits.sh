# shellcheck shell=bash disable=SC2154
# What a user waits for, with each engine's own client. Sourced by Scripts/bench.
#
# - An update of 3 replicas whose health check has the default times, until the last new task runs.
# - `service update` without a health check, from the moment at which its last task runs until the client returns.
# - Scaling from 3 to 1, and changing a label: the whole command.
# - The requests of 200 that fail while a server that needs 8 s to listen grows from 1 to 4 replicas. They go to the service's
#   name, which is a virtual IP on swarmd, and round robin in DNS on Docker.
#
# The health checks' rounds mostly sleep, so they all run side by side, before the others.

waits_rounds=3 waits_requests=200

waits_client() {
  local engine=$1 program=docker; shift
  [ "$engine" != ours ] || program=$(dirname "$(swarmd_binary)")/swarmctl
  DOCKER_HOST=unix://$(sock "$engine") timeout 300 "$program" "$@" </dev/null 9>&-
}
# waits_do ENGINE ARGS...: a command that must succeed, and whose output matters only if it does not.
waits_do() {
  local output
  output=$(waits_client "$@" 2>&1) || die "$* has failed: $(tail -n 3 <<<"$output")"
}
# waits_create ENGINE NAME REPLICAS SCRIPT [FLAGS...]: returns once the tasks run.
waits_create() {
  local mode=vip; [ "$1" = ours ] || mode=dnsrr
  waits_do "$1" service create --detach --no-resolve-image --name "$2" --replicas "$3" --network bench \
    --endpoint-mode $mode --stop-signal SIGKILL "${@:5}" busybox:latest sh -c "$4"
  await "$1" "$2" "$3" 120 0.5
}
# The microsecond at which the service's last task began to run, by the engine's own time stamps.
waits_last_start() {
  tasks_of "$1" "$2" | jq -r '.[] | select(.Status.State == "running") | .Status.Timestamp' | stamps | sort -n | tail -n 1
}
waits_sample() { sample "$1" "$2" "$(awk -v from="$3" -v to="$4" 'BEGIN { print (to - from) / 1000000 }')"; }

waits_checked() {
  local engine=$1 name=checked$2 start
  waits_create "$engine" "$name" 3 'exec httpd -f -h /etc' --health-cmd 'wget -qO- http://127.0.0.1/group'
  start=$(now_us)
  waits_do "$engine" service update --quiet --no-resolve-image --env-add VERSION=2 "$name"
  waits_sample waits-checked "$engine" "$start" "$(waits_last_start "$engine" "$name")"
  waits_do "$engine" service rm "$name"
}

waits_commands() {
  local engine=$1 start end
  waits_create "$engine" plain 3 'exec httpd -f -h /etc'
  waits_do "$engine" service update --quiet --no-resolve-image --env-add VERSION=2 plain
  end=$(now_us)
  waits_sample waits-update "$engine" "$(waits_last_start "$engine" plain)" "$end"
  start=$(now_us)
  waits_do "$engine" service update --quiet --no-resolve-image --label-add tier=front plain
  waits_sample waits-label "$engine" "$start" "$(now_us)"
  start=$(now_us)
  waits_do "$engine" service scale plain=1
  waits_sample waits-scale "$engine" "$start" "$(now_us)"
  remove "$engine" plain
}

waits_lost() {
  local engine=$1 caller lost
  waits_create "$engine" slow 1 'sleep 8; exec httpd -f -h /etc'
  waits_create "$engine" caller 1 'exec sleep 1000'
  caller=$(tasks_of "$engine" caller | jq -r '.[0].Status.ContainerStatus.ContainerID')
  wait_for 60 "the slow server of $engine" waits_client "$engine" exec "$caller" wget -qO- http://slow/group
  waits_do "$engine" service scale --detach slow=4
  lost=$(waits_client "$engine" exec "$caller" sh -c "
    for _ in \$(seq $waits_requests); do timeout 2 wget -qO /dev/null http://slow/group 2>/dev/null || echo lost; sleep 0.07; done")
  sample waits-lost "$engine" "$(grep -c lost <<<"$lost" || true)"
  waits_do "$engine" service rm caller
  remove "$engine" slow
}

# waits_row TITLE METRIC COMPARISON BAR
waits_row() { row "$1" s "$(median "$2" ours)" "$(median "$2" docker)" - "$3" "$4"; }

measure_waits() {
  local engine round job jobs=() ratio
  for round in $(seq $waits_rounds); do
    for engine in "${engines[@]}"; do waits_checked "$engine" "$round" & jobs+=($!); done
    # Starts that coincide would slow each other down.
    sleep 7
  done
  for job in "${jobs[@]}"; do wait "$job"; done
  for round in $(seq $waits_rounds); do
    for engine in $(order "$round"); do waits_commands "$engine"; done
    jobs=()
    for engine in "${engines[@]}"; do waits_lost "$engine" & jobs+=($!); done
    for job in "${jobs[@]}"; do wait "$job"; done
  done
  waits_row "update of 3 replicas with a default health check" waits-checked faster 5
  waits_row "service update, after its last task runs" waits-update less -
  if [ "$with_docker" = 1 ]; then
    ratio=$(awk -v a="$(median waits-update ours)" -v b="$(median waits-update docker)" 'BEGIN { print a / b }')
    row "  against Docker's client" ratio "$ratio" - - at-most 1.1
  fi
  waits_row "scaling down" waits-scale faster 3
  waits_row "changing a label" waits-label faster 3
  # A median would hide one bad round.
  local worst=() verdict=FAIL
  for engine in ours docker; do
    worst+=("$(awk -F, -v e=$engine '$1 == "waits-lost" && $2 == e { print $3 }' "$raw" | sort -n | tail -n 1)")
  done
  [ "${worst[0]}" != 0 ] || verdict=pass
  table+=("requests lost while a slow server scales, worst round [of $waits_requests]|${worst[0]}|${worst[1]:--}|-|-|0|$verdict")
}
