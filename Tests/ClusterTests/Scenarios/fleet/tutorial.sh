# Runs the tutorial's block for the template `web`, and changes its source, with real Traefik and an ACME test server.
# shellcheck shell=bash disable=SC2154  # common.sh sets $root
has_program micromamba "the tutorial's edge" || exit 0
# shellcheck source=Tests/ClusterTests/Scenarios/delivery.d/edge/setup.sh
source "$root/Tests/ClusterTests/Scenarios/delivery.d/edge/setup.sh"
# shellcheck disable=SC2016
echo 'curl --fail --silent --retry 60 --retry-delay 1 --retry-all-errors "https://$DOMAIN/"' >"$home/sh/get"
printf '%s\n' "sed -i s/Hello/Welcome/ www/cgi-bin/index.cgi" "$(tail -1 "$home/sh/web")" >"$home/sh/change"
printf 'swarmctl %s\n' "stack rm --wait hello" "edge disable" >"$home/sh/remove"
answers() { [ "$(step get)" = "$1" ]; }

step web >"$work/output" 2>&1 || fail "the first deployment: $(cat "$work/output")"
is "the first answer" "Hello, 198.18.0.200" "$(step get)"
is "the nodes that run the application" 2 "$(ctl service ps --format '{{.Node}}' hello_web | sort -u | wc -l)"
edge=$(ctl service ps -q edge)

start_load hello.example.com
step change >"$work/output" 2>&1 || fail "the second deployment: $(cat "$work/output")"
old_tasks_stopped() { [ "$(ctl service ps --format '{{.CurrentState}}' hello_web | grep -c ^Running)" = 2 ]; }
eventually 60 "the old tasks stop" old_tasks_stopped
eventually 30 "the new version answers" answers "Welcome, 198.18.0.200"
is "the results during the update" $'200 Hello, 198.18.0.200\n200 Welcome, 198.18.0.200' "$(stop_load)"
is "the edge's tasks" "$edge" "$(ctl service ps -q edge)"
is "the certificates issued" 1 "$(orders)"
step remove >/dev/null
eventually 60 "the edge's network is free" ctl network rm edge
