# What reading the sockets of 500 tasks adds to an idle daemon's CPU. BENCH_TASKS replaces that number.
# The floor is the same tasks with their port in `ready.ignore-ports`. The two take turns for three rounds.
# shellcheck shell=bash

# listeners_spec COUNT IGNORED-PORT
listeners_spec() {
  jq -nc --argjson count "$1" --arg ignored "$2" '{Name: "listeners", Mode: {Replicated: {Replicas: $count}},
    Labels: {"com.swarmd.ready.ignore-ports": $ignored}, EndpointSpec: {Ports: [{TargetPort: 80, PublishMode: "host"}]},
    TaskTemplate: {ContainerSpec: {Image: "busybox:latest", Args: ["busybox", "httpd", "-f"], StopSignal: "SIGKILL"}}}'
}
port_state_is() { [ "$(api ours GET /swarmd/addresses | jq -r '.[0].State')" = "$1" ]; }
# idle_percent PID SECONDS: by the process's CPU clock, because the ticks in /proc are too coarse.
idle_percent() {
  python3 -c 'import sys, time
clock, seconds = ~int(sys.argv[1]) << 3 | 2, int(sys.argv[2])
before = time.clock_gettime(clock)
time.sleep(seconds)
print(round((time.clock_gettime(clock) - before) / seconds * 100, 3))' "$@"
}

measure_listeners() {
  local count=${BENCH_TASKS:-500} turn version with without
  api ours POST /services/create "$(listeners_spec "$count" 1)" >/dev/null
  await ours listeners "$count" 600 5
  for turn in 80:unknown 1:listening 80:unknown 1:listening 80:unknown 1:listening; do
    version=$(api ours GET /services/listeners | jq .Version.Index)
    api ours POST "/services/listeners/update?version=$version" "$(listeners_spec "$count" "${turn%:*}")" >/dev/null
    wait_for 120 "the port to be ${turn#*:}" port_state_is "${turn#*:}"
    sleep 5
    # Each window has one sweep. Their median leaves out rarer work, which costs many times as much.
    for _ in 1 2 3 4 5; do sample "listeners-${turn#*:}" ours "$(idle_percent "$(pid_of ours)" 10)"; done
  done
  remove ours listeners
  with=$(median listeners-listening ours) without=$(median listeners-unknown ours)
  row "idle with $count listening tasks: CPU" "% of a core" "$with" - "$without" at-most "$(awk "BEGIN { print 1.1 * $without }")"
}
