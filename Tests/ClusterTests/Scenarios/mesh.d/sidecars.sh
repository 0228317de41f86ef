# The examples of sidecars.md, and what only real namespaces show: a restart in place, adoption and a quarantine.
# shellcheck shell=bash
run_examples sidecars.md

echo "== a job ends with its own container"
ctl service create --detach --no-resolve-image --name files --sidecar-of report --sidecar-order first --ready-tcp 80 \
  --init busybox:latest httpd -f -h /etc 2>&1 | finds "no tasks until its stack has the service report" ||
  fail "a sidecar without a partner does not warn"
create report --mode replicated-job busybox:latest wget -q http://127.0.0.1/hostname
is_in_state() { [ "$(ctl service ps --format '{{.CurrentState}}' "$1" | cut -d' ' -f1)" = "$2" ]; }
eventually 60 "the job completes" is_in_state report Complete
eventually 20 "its sidecar stops" is_in_state files Shutdown
ctl service rm report files >/dev/null

namespace() { ctl service exec "$1" readlink /proc/self/ns/net; }
serving() { [ "$(ctl stack services --format '{{.Replicas}}' site | xargs)" = "$1 $1" ]; }
partners() { ctl service ps -q site_web | sort | xargs; }
is "the sidecar's namespace" "$(namespace site_web.1)" "$(namespace site_proxy.1)"
ctl service exec site_proxy.1 nslookup -type=a web >/dev/null || fail "a sidecar does not resolve its partner's names"

echo "== a sidecar fails, and a daemon restarts"
before=$(partners)
ctl service exec site_proxy.1 killall nc || true
eventually 10 "the partner to leave the traffic" serving 2/3
ctl explain site_web | finds "waits for a sidecar" || fail "explain does not name the wait"
restart 2
await_healthy
eventually 20 "a new sidecar" serving 3/3
is "the partners" "$before" "$(partners)"
is "the new sidecar's namespace" "$(namespace site_web.1)" "$(namespace site_proxy.1)"

echo "== a quarantine"
ctl quarantine site_proxy.1 >/dev/null
eventually 10 "both to be quarantined" serving 2/3
refused . ctl service exec site_proxy.1 timeout 2 wget -qO- http://web/hostname
ctl quarantine --release site_proxy.1 >/dev/null
is "a request after the release" web "$(ctl service exec site_proxy.1 timeout 10 wget -qO- http://web/hostname)"
ctl stack rm --wait site >/dev/null

echo "== applications behind a VPN client"
ctl stack deploy --quiet --wait --resolve-image never -c - media >/dev/null <<'END'
x-app: &app {image: "busybox:latest", init: true, network_mode: "service:vpn", deploy: {replicas: 1}}
services:
  vpn: {image: "busybox:latest", init: true, command: sleep 1d, hostname: vpn, ports: ["8086:81", "8087:82"]}
  one: {<<: *app, hostname: one, command: httpd -f -p 81 -h /etc}
  two: {<<: *app, command: httpd -f -p 82 -h /etc}
END
ctl service exec media_vpn sh -c 'echo nameserver 127.0.0.1 >/etc/resolv.conf'
is "the application's resolver" "nameserver 127.0.0.1" "$(ctl service exec media_one cat /etc/resolv.conf)"
ctl service scale media_two=0 >/dev/null
is "the other application" one "$(cluster client curl -fsS -m 10 http://198.18.0.11:8086/hostname)"
ctl stack rm --wait media >/dev/null

echo "== nothing leaves beside a VPN client that has ended"
requests=$CLUSTER_DIR/sidecar-requests
serve_in_background client sh -c "exec python3 -um http.server -b 198.18.0.200 8087 2>$requests"
eventually 10 "the outside server" cluster client curl -fs -m 2 http://198.18.0.200:8087/
ctl stack deploy --quiet --wait --resolve-image never -c - ended >/dev/null <<'END'
x-partner: &partner
  image: busybox:latest
  command: sh -c 'until [ -e /tmp/quit ]; do sleep 0.2; done'
  restart: "no"
x-last: &last
  image: busybox:latest
  command: sh -c 'trap "timeout 2 wget -q http://198.18.0.200:8087/$$NAME; exit" TERM; sleep 1d & wait'
services:
  vpn: {<<: *partner, cap_add: [NET_ADMIN]}
  app: {<<: *last, network_mode: "service:vpn", environment: [NAME=leak]}
  web: {<<: *partner}
  shipper: {<<: *last, network_mode: "service:web", environment: [NAME=flush]}
END
ctl service exec ended_app timeout 5 wget -qO- http://198.18.0.200:8087/ >/dev/null || fail "no egress beside the client"
for name in vpn web; do ctl service exec ended_$name touch /tmp/quit || true; done
eventually 20 "the shipper's last request" grep -q flush "$requests"
eventually 20 "the application to stop" is_in_state ended_app Shutdown
! grep leak "$requests" || fail "a request has left outside the tunnel"
stop_servers
ctl stack rm --wait ended >/dev/null

echo "== a service that was deployed without its network_mode"
# deploy_late KEYS: the application has these keys, and its own node.
deploy_late() {
  ctl stack deploy --quiet --wait --resolve-image never -c - late 2>&1 <<END
x-base: &base {image: "busybox:latest", init: true, command: sleep 1d}
services:
  vpn: {<<: *base, deploy: {placement: {constraints: [node.hostname==node1]}}}
  app: {<<: *base, volumes: ["data:/data"], $1}
volumes: {data: {}}
END
}
deploy_late "deploy: {placement: {constraints: [node.hostname==node2]}}" >/dev/null
before=$(ctl service ps --quiet late_app)
output=$(deploy_late "network_mode: 'service:vpn'") && fail "the service was moved away from its data: $output"
[[ $output == *"late_app is deployed without one of its keys"* ]] || fail "the refusal names no cause: $output"
is "the task after the refusal" "$before" "$(ctl service ps --quiet late_app)"
ctl stack rm --wait late >/dev/null
eventually 30 "the removal of the volume" cluster ctl 2 volume rm late_data
