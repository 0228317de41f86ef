# Runs the tutorial's blocks after the first, with real Traefik and an ACME test server.
# shellcheck shell=bash disable=SC2154  # common.sh sets $root
has_program micromamba "the tutorial's edge" || exit 0
# shellcheck source=Tests/ClusterTests/Scenarios/delivery.d/edge/setup.sh
source "$root/Tests/ClusterTests/Scenarios/delivery.d/edge/setup.sh"
is "the section's blocks" 6 "$(find "$home/sh" -type f | wc -l)"
answers() { [ "$(step 5)" = "$1" ]; }

step 2 >"$work/output" 2>&1 || fail "the first deployment: $(cat "$work/output")"
is "the first answer" "Hello, 198.18.0.200" "$(step 3)"
is "the nodes that run the application" 2 "$(ctl service ps --format '{{.Node}}' hello_web | sort -u | wc -l)"
edge=$(ctl service ps -q edge)

start_load hello.example.com
step 4 >"$work/output" 2>&1 || fail "the second deployment: $(cat "$work/output")"
old_tasks_stopped() { [ "$(ctl service ps --format '{{.CurrentState}}' hello_web | grep -c ^Running)" = 2 ]; }
eventually 60 "the old tasks stop" old_tasks_stopped
eventually 30 "the new version answers" answers "Welcome, 198.18.0.200"
is "the results during the update" $'200 Hello, 198.18.0.200\n200 Welcome, 198.18.0.200' "$(stop_load)"
is "the edge's tasks" "$edge" "$(ctl service ps -q edge)"
is "the certificates issued" 1 "$(orders)"
step 6 >/dev/null
eventually 60 "the edge's network is free" ctl network rm edge
