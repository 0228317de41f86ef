# Readiness probes on real containers. Sourced by a scenario with three nodes; leaves the network `probed` and box.1.
# shellcheck disable=SC2154 # common.sh defines `who`.
create() { ctl service create -d --no-resolve-image --stop-grace-period 0s "$@" >/dev/null; }
change() { ctl service update -d "$@" >/dev/null; }
in_box() { cluster enter 1 box.1 "$@"; }
# servers FROM URL: the sorted host names that answer 6 requests. Fails if a request does.
servers() {
  local from=(in_box) answers
  [ "$1" = box ] || from=(cluster client)
  answers=$("${from[@]}" curl -sS --fail-early -m 10 -H 'Connection: close' "$2/cgi-bin/who?[1-6]") || return
  awk '{print $1}' <<<"$answers" | sort -u | xargs
}
# served_by NAMES COUNT: exactly these tasks answer at the virtual IP and at two nodes' port, and COUNT are in DNS.
served_by() {
  [ "$(servers box "http://$vip")" = "$1" ] && [ "$(servers lan http://198.18.0.12:8070)" = "$1" ] &&
    [ "$(servers lan http://198.18.0.13:8070)" = "$1" ] && [ "$(ask box.1 tasks.ready | grep -c .)" = "$2" ]
}
# shows SERVICE PATTERN: a line of `docker service ps` matches.
shows() { docker service ps --no-trunc --format '{{.Name}} {{.CurrentState}} {{.Error}}' "$1" | finds "$2"; }
in_slot() { cluster ctl 2 exec "$(cluster ctl 2 ps -q --filter "name=ready.$1.")" "${@:2}"; }

echo "== readiness: a task starts when its probe passes"
ctl network create -d overlay probed >/dev/null
create --name box --network probed --constraint node.hostname==node1 busybox:latest sleep 10000
create --name ready --network probed --replicas 2 --constraint node.hostname==node2 -p 8070:80 \
  --hostname 'slot{{.Task.Slot}}' --ready-http 80/ready --ready-interval 200ms --ready-timeout 20s busybox:latest sh -c "$who"
third=(--constraint node.hostname==node3 --ready-tcp 8071 --ready-http 8071/index.html)
third+=(--health-tcp 8071 --health-http 8071/index.html)
create --name on-host --network host "${third[@]}" busybox:latest httpd -f -p 198.18.0.13:8071 -h /www
create --name on-none --network none "${third[@]}" busybox:latest httpd -f -p 8071 -h /www
create --name on-ipv6 --network probed "${third[@]}" busybox:latest httpd -f -p '[::1]:8071' -h /www
# shellcheck disable=SC2016
create --name on-address --network probed "${third[@]}" busybox:latest sh -c 'exec httpd -f -p "$(hostname -i):8071" -h /www'
# The image's own check would never pass.
source_container=$(cluster ctl 2 create --health-cmd false busybox:latest true)
cluster docker 2 commit "$source_container" sick:latest >/dev/null
cluster ctl 2 rm "$source_container" >/dev/null
checked=(--constraint node.hostname==node2 --health-interval 200ms --health-timeout 20s --health-http 80/index.html)
create --name checked "${checked[@]}" --health-start-period 1m --restart-delay 0s sick:latest httpd -f -h /www
create --name both "${checked[@]}" --health-cmd 'echo cold; exit 1' --restart-condition none busybox:latest httpd -f -h /www
for slot in 1 2; do
  eventually 40 "the reason of starting task $slot" shows ready "^ready.$slot Starting .*not ready: http 80: status 404"
done
eventually 30 "the box" runs box 1
vip=$(ask box.1 ready)
is "tasks in DNS before the first pass" "" "$(ask box.1 tasks.ready)"
# answers_as NAME HOST: on another node, the name leads to the task with that host name.
answers_as() { [ "$(servers box "http://$(ask box.1 "$1")")" = "$2" ]; }
for name in ready.2 2.ready slot2; do eventually 10 "the starting task as $name" answers_as "$name" slot2; done
ask box.1 -x "$(ask box.1 ready.2)" | finds '^ready\.2\.' || fail "a starting task has no PTR record"
is "its name on its own node" "$(ask box.1 ready.2)" "$(cluster enter 2 ready.2 dig +short ready.2 @127.0.0.11)"
tasks=$(ctl service ps -q ready | sort)
for slot in 1 2; do in_slot "$slot" touch /www/ready; done
eventually 20 "both tasks to serve" served_by "slot1 slot2" 2
for service in on-host on-none on-ipv6 on-address; do eventually 30 "$service to be ready" runs "$service" 1; done
eventually 30 "the probe to replace the image's health check" runs checked 1
checked_container=$(cluster ctl 2 ps -q --filter name=checked --filter health=healthy)
eventually 30 "the service's own command to count too" shows both 'Failed .*cold: dockerexec: unhealthy container'
ctl service rm both on-host on-none on-ipv6 on-address >/dev/null

echo "== readiness: a failing task leaves traffic, also across a restart of swarmd"
in_slot 2 rm /www/ready
eventually 20 "only task 1 to serve" served_by slot1 1
eventually 10 "the failing task to keep its name" answers_as ready.2 slot2
shows ready '^ready.2 Running .*"not ready: http 80: status 404"' || fail "service ps does not show the reason"
cluster logs 2 | finds 'task is not ready.*status 404' || fail "the node did not log the reason"
# The new probe passes in no task, and takes so long that only a kept verdict can explain what follows.
change --ready-http "" --ready-cmd 'touch /probed; sleep 500; true' --ready-timeout 10m ready
eventually 20 "the command to run" in_slot 1 rm /probed
eventually 20 "the command to run" in_slot 2 rm /probed
cluster stop 2 TERM
cluster start 2 >/dev/null
for slot in 1 2; do eventually 30 "probes to resume" in_slot "$slot" rm /probed; done
eventually 20 "only task 1 to serve after the restart" served_by slot1 1

echo "== health: a probe continues after the restart, and its failure replaces the task"
cluster ctl 2 exec "$checked_container" rm /www/index.html
eventually 30 "the unhealthy task" shows checked 'Failed .*http 80: status 404: dockerexec: unhealthy container'
eventually 30 "its replacement" runs checked 1
ctl service rm checked >/dev/null

echo "== readiness: changed labels reach the running tasks"
change --ready-cmd "" ready
eventually 20 "both tasks to serve without a probe" served_by "slot1 slot2" 2
# The command that the previous swarmd started may remain.
command_ended() { [ "$(in_slot 1 ps -o comm | grep -c sleep)" -le 1 ]; }
eventually 20 "the cancelled command's child to end" command_ended
change --ready-cmd 'test -e /www/ready || { echo "cache is cold"; exit 3; }' --ready-interval 1s --ready-failures 1 ready
eventually 30 "the command's output" shows ready '^ready.2 Running .*not ready: cmd: exit code 3: cache is cold'
eventually 20 "only task 1 to serve" served_by slot1 1
is "the tasks after all changes" "$tasks" "$(ctl service ps -q ready | sort)"
ctl service rm ready >/dev/null

echo "== listening: a new task gets no traffic before it listens, and no published port has to tell"
for mode in vip dnsrr; do
  create --name "late-$mode" --network probed --endpoint-mode $mode --constraint node.hostname==node2 \
    --hostname 'slot{{.Task.Slot}}' busybox:latest \
    sh -c "until [ \$(hostname) = slot1 ] || [ -e /go ]; do sleep 0.1; done; $who"
done
# A name with several addresses has one for each task that gets traffic.
late_servers() { [ "$(servers box "http://$(ask box.1 late-vip)")" = "$1" ] && [ "$(ask box.1 late-dnsrr | wc -l)" = "$2" ]; }
lists_both() { [ "$(ask box.1 "tasks.$1" | wc -l)" = 2 ]; }
eventually 30 "the first tasks" late_servers slot1 1
ctl service scale -d late-vip=2 late-dnsrr=2 >/dev/null
for mode in vip dnsrr; do eventually 30 "the second task of late-$mode" lists_both "late-$mode"; done
eventually 10 "only the tasks that listen to get traffic" late_servers slot1 1
is "the members' own view" 2 "$(cluster enter 2 late-dnsrr.2 dig +short late-dnsrr @127.0.0.11 | wc -l)"
is_consistent 1
for container in $(cluster ctl 2 ps -q --filter 'name=late-.*\.2\.'); do cluster ctl 2 exec "$container" touch /go; done
eventually 20 "both tasks to get traffic" late_servers "slot1 slot2" 2
ctl service rm late-vip late-dnsrr >/dev/null

echo "== health: the first check comes early, and failures show before the retries end"
create --name early --health-cmd 'wget -qO- http://127.0.0.1/' --health-interval 1h -p 8072:80 busybox:latest httpd -f -h /www
create --name ailing --constraint node.hostname==node1 --health-cmd 'echo private; test ! -e /sick' --health-interval 300ms \
  --health-retries 999 busybox:latest sleep 10000
for service in early ailing; do eventually 30 "$service to be healthy" runs $service 1; done
ctl service exec ailing touch /sick
is_ailing() { ctl service ps --no-trunc --format '{{.CurrentState}} {{.Error}}' ailing | finds -E '^Running .*"health check failed \([0-9]+ of 999\)"$'; }
eventually 20 "the failures to show" is_ailing
is "the error for Docker's client" "" "$(docker service ps --format '{{.Error}}' ailing)"
ctl service rm early ailing >/dev/null
