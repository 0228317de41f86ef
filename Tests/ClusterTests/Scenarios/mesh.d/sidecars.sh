# The examples of sidecars.md, and what only real namespaces show: a restart in place, adoption and a quarantine.
# shellcheck shell=bash
run_examples sidecars.md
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
