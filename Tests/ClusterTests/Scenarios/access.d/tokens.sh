# Tokens, client certificates and the sockets of services with a role. Sourced by access.sh.
# shellcheck shell=bash
files=$CLUSTER_DIR/tokens
mkdir "$files"
role_at() { cluster ctl "$1" whoami --format '{{.Role}}'; }

# The worker serves TLS, to clients with a token or a certificate.
key=(-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2)
for name in ca stranger; do
  openssl req -x509 "${key[@]}" -subj "/CN=$name" -keyout "$files/$name.key" -out "$files/$name.pem" 2>/dev/null
done
for name in server bot other; do
  openssl req -x509 "${key[@]}" -subj "/CN=$name" -CA "$files/ca.pem" -CAkey "$files/ca.key" \
    -addext subjectAltName=IP:198.18.0.14 -keyout "$files/$name.key" -out "$files/$name.pem" 2>/dev/null
done
restart_worker() {
  cluster stop 4 KILL
  DAEMON_ARGS="--host tcp://198.18.0.14:2376 --tls --tlscacert $files/ca.pem --tlscert $files/server.pem \
    --tlskey $files/server.key" cluster start 4
}
remote() { cluster client "$1" -H tcp://198.18.0.14:2376 --tlsverify --tlscacert "$files/ca.pem" "${@:2}"; }
https() { cluster client curl -s -m 30 --cacert "$files/ca.pem" "${@:2}" "https://198.18.0.14:2376$1"; }
https_status() { https "$@" -o /dev/null -w '%{http_code}\n'; }
certificate_role() { https /swarmd/whoami --cert "$files/$1.pem" --key "$files/$1.key" | jq -r '.Role // .message'; }

echo "-- creating and listing"
viewer=$(ctl token create -q --role viewer --stack b --stack a --expires 24h tokens-viewer)
operator=$(cluster ctl 2 token create -q --role operator tokens-operator)
for node in 1 2 3 4; do is "the role on node $node" operator "$(as "$operator" role_at $node)"; done
is "the listing" "tokens-viewer viewer a,b in 24 hours" \
  "$(ctl token ls --format '{{.Name}} {{.Role}} {{.Stacks}} {{.Expires}}' | grep tokens-viewer)"
is "the fields of a token" "CreatedAt CreatedBy Expired ExpiresAt ID Name Role Stacks" \
  "$(ctl token inspect tokens-viewer | jq -r '.[0] | keys | join(" ")')"
refused 'already exists' ctl token create --role admin tokens-viewer
refused 'invalid role "root"' ctl token create --role root tokens-bad
refused 'invalid expiry' ctl token create --role viewer --expires 0s tokens-bad
refused 'invalid stack name ""' ctl token create --role viewer --stack '' tokens-bad
refused 'not its secret' ctl token rm "$viewer"
is "a misspelled field" 400 "$(curl -s -o /dev/null -w '%{http_code}' --unix-socket "$CLUSTER_DIR/n1/swarmd.sock" \
  -d '{"Name": "tokens-bad", "Role": "admin", "Stack": ["a"]}' http://engine/swarmd/tokens)"
refused 'role' as "$operator" ctl token create --role admin tokens-bad
refused 'role' as "$viewer" docker swarm join-token worker
refused 'malformed' as nonsense docker service ls
refused 'another swarm' as "swarmd_$(printf '%064d' 0)" ctl service ls

echo "-- a service with a role"
task() { cluster ctl 4 ps -q --filter "name=${1:-tokens-plain}"; }
# in_task PATH [CURL-ARGS...]: a request on the socket that the task has at this path.
in_task() {
  curl -s -m 10 --unix-socket "/proc/$task_pid/root$1" "${@:2}" http://engine/swarmd/whoami | jq -r '"\(.Name) \(.Role)"'
}
has_own_role() {
  [ "$(in_task /docker.sock)" = "service tokens-proxy viewer" ] &&
    [ "$(in_task /direct.sock)" = "service tokens-proxy viewer" ]
}
service() {
  ctl service create -d --no-resolve-image --stop-grace-period 0s --constraint node.hostname==node4 --api-role viewer \
    "$@" busybox:latest sh -c 'echo started; exec sleep 1000' >/dev/null
}
service --name tokens-proxy --mount type=bind,src=/var/run/docker.sock,dst=/docker.sock,ro \
  --mount "type=bind,src=$CLUSTER_DIR/n4/swarmd.sock,dst=/direct.sock"
service --name tokens-plain
service --name tokens-run --restart-condition none --mount type=bind,src=/var/run,dst=/host
eventually 30 "the task with a role" runs tokens-proxy 1
eventually 30 "the task without mounts" runs tokens-plain 1
task_pid=$(cluster ctl 4 inspect --format '{{.State.Pid}}' "$(task tokens-proxy)")
has_own_role || fail "the task's sockets answer '$(in_task /docker.sock)' and '$(in_task /direct.sock)'"
is "a token on the service's socket" "token tokens-operator operator" \
  "$(in_task /docker.sock -H "Authorization: Bearer $operator")"
is_rejected() { ctl service ps --no-trunc tokens-run | finds 'holds an API socket with admin rights'; }
eventually 30 "the rejection of a bind of /var/run" is_rejected
restart_worker
eventually 20 "the task's sockets after a restart" has_own_role

echo "-- TLS"
accepts_operator() { [ "$(https_status /info -H "Authorization: Bearer $operator")" = 200 ]; }
eventually 30 "the restarted worker to reach a manager" accepts_operator
is "ping without credentials" 200 "$(https_status /_ping)"
refused 'needs a token or a client certificate' remote docker ps
for program in docker "$SWARM_BIN/swarmctl"; do
  is "$program exec with a token" HELLO "$(echo hello | as "$operator" remote "$program" exec -i "$(task)" tr a-z A-Z)"
done
is "a certificate without a role" admin "$(certificate_role bot)"
[ "$(certificate_role stranger)" != admin ] || fail "a certificate of another authority is accepted"
ctl certificate-role set --role deployer --stack a bot >/dev/null
ctl certificate-role set --role none '*' >/dev/null
is "the certificates' roles" "* none ,bot deployer a" \
  "$(ctl certificate-role ls --format '{{.Name}} {{.Role}} {{.Stacks}}' | paste -sd,)"
is "a certificate with a role" deployer "$(certificate_role bot)"
certificate_role other | finds 'has no role' || fail "the default role does not apply"
# The allowance returns at one failure a second, and these requests share a connection.
https_status '/info?[1-100]' -H 'Authorization: Bearer x' | finds 429 || fail "failures are not limited"
accepts_operator || fail "failures lock a valid token out"

echo "-- what expires, and renewed files"
kinds() {
  curl -s --unix-socket "$CLUSTER_DIR/n1/swarmd.sock" http://engine/swarmd/expiries |
    jq -r '[.Expiries[] | select(.State != "ok") | .Kind] | unique | join(" ")'
}
is "the warnings about credentials that are meant to be short" "" "$(kinds)"
before=$(task)
cp "$files/ca.pem" "$files/old-ca.pem"
key[-1]=10
openssl req -x509 "${key[@]}" -subj /CN=next -keyout "$files/ca.key" -out "$files/next.pem" 2>/dev/null
cat "$files/next.pem" >>"$files/ca.pem"
for name in new-server bot; do
  openssl req -x509 "${key[@]}" -subj "/CN=$name" -CA "$files/next.pem" -CAkey "$files/ca.key" \
    -addext subjectAltName=IP:198.18.0.14 -keyout "$files/$name.key" -out "$files/$name.pem" 2>/dev/null
done
cp "$files/new-server.pem" "$files/server.pem"
is_reported() { cluster logs 4 | finds 'server.key is not the key of'; }
eventually 10 "the warning about a certificate without its key" is_reported
is "the old certificate meanwhile" 200 "$(https_status /_ping --cacert "$files/old-ca.pem")"
is "a client of the new CA" deployer "$(certificate_role bot)"
ctl token create -q --role viewer --expires 240h tokens-ending >/dev/null
said=$(ctl doctor --cluster --wait 0s || true)
for text in "node4: the API's certificate.*is not the key of" "node4: the clients' CA" 'client certificate "bot"' \
  "token tokens-ending expires on .*, in 10 days"; do
  finds "$text" <<<"$said" || fail "doctor does not say '$text': $said"
done
cp "$files/new-server.key" "$files/server.key"
is_renewed() { [ "$(https_status /_ping --cacert "$files/next.pem")" = 200 ]; }
eventually 10 "the renewed certificate" is_renewed
expired_copy "$files/server.pem" "$files/server.key" >"$files/expired.pem"
cp "$files/expired.pem" "$files/server.pem"
is_expired() { ! is_renewed; }
eventually 10 "the refusal of an expired certificate" is_expired
said=$(cluster ctl 4 doctor || true)
finds "^PROBLEM  *expiry .*server.pem expired on" <<<"$said" || fail "doctor says: $said"
cp "$files/new-server.pem" "$files/server.pem"
eventually 10 "the replacement of an expired certificate" is_renewed
ctl token rm tokens-ending >/dev/null
is "what is still near its end" "client-ca client-certificate server-certificate" "$(kinds)"
is "the task after the renewal" "$before" "$(task)"

echo "-- dial-stdio"
is "the role behind dial-stdio" viewer "$(printf 'GET /swarmd/whoami HTTP/1.0\r\n\r\n' |
  as "$viewer" ctl system dial-stdio | tail -1 | jq -r .Role)"
refused 'malformed' as nonsense timeout 30 "$SWARM_BIN/swarmctl" -H "$(cluster sock 1)" system dial-stdio </dev/null

echo "-- revocation and expiry"
# stream NAME TOKEN CMD...: runs CMD until the daemon ends it.
stream() { { as "${@:2}" >"$files/$1" 2>&1 </dev/null || true; touch "$files/$1.ended"; } & }
stream events "$operator" cluster docker 2 events --since 1h
stream logs "$operator" cluster ctl 3 service logs --follow tokens-proxy
stream exec "$operator" cluster ctl 4 exec "$(task)" sh -c 'echo started; sleep 1000'
stream stock-exec "$operator" cluster docker 4 exec "$(task)" sh -c 'echo started; sleep 1000'
stream expiring "$(ctl token create -q --role viewer --expires 3s tokens-short)" ctl events
eventually 20 "the events" grep tokens-proxy "$files/events"
for name in logs exec stock-exec; do eventually 20 "the output of $name" grep started "$files/$name"; done
for name in events logs exec stock-exec; do [ ! -e "$files/$name.ended" ] || fail "$name ended early"; done
ctl token rm tokens-operator >/dev/null
for node in 1 2 3 4; do is "a revoked token on node $node" 401 "$(http_status $node "$operator" /info)"; done
for name in events logs exec stock-exec expiring; do eventually 20 "the end of $name" test -e "$files/$name.ended"; done
is "an expired token" expired "$(ctl token ls --format '{{.Name}} {{.Expires}}' | sed -n 's/^tokens-short //p')"

echo "-- nodes that are cut off"
follower=$(ctl node ls --format '{{.ManagerStatus}} {{.Hostname}}' | sed -n 's/^Reachable node\([23]\)/\1/p' | tail -1)
for node in "$follower" 4; do is "the role on node $node" viewer "$(as "$viewer" role_at "$node")"; done
cluster cut "$follower"
cluster cut 4
ctl token rm tokens-viewer tokens-short >/dev/null
http_status "$follower" "$viewer" /info >"$files/follower" &
is "a revoked token on a worker that is cut off" 503 "$(http_status 4 "$viewer" /info)"
wait $!
is "a revoked token on a manager that is cut off" 503 "$(cat "$files/follower")"
restart_worker
is "a certificate after a restart without managers" deployer "$(cluster run 4 curl -s -m 30 --cacert "$files/ca.pem" \
  --cert "$files/bot.pem" --key "$files/bot.key" https://198.18.0.14:2376/swarmd/whoami | jq -r .Role)"
cluster heal "$follower"
cluster heal 4
is_refused() { [ "$(http_status "$1" "$viewer" /info)" = 401 ]; }
for node in "$follower" 4; do eventually 60 "node $node to learn of the revocation" is_refused "$node"; done

ctl certificate-role rm '*' bot 2>&1 | finds -F 'bot is an admin now' || fail "removing a role gave no warning"
ctl service rm tokens-proxy tokens-plain tokens-run >/dev/null
