# shellcheck shell=bash disable=SC2154
# A machine with stock wg-quick queries PostgreSQL through a tunnel: names, policy, updates, a silent node and the removal.
# shellcheck source=Scripts/trials.d/tunnel.sh
source "$root/Scripts/trials.d/tunnel.sh"
ctl image inspect postgres:debian &>/dev/null || "$root/Scripts/trials.d/database-image" "$(cluster sock 1)"
for name in office other; do succeeds network create --driver overlay $name; done
create db --network office --network other --constraint node.hostname==node1 --publish 5432:5432 --drain-timeout 0s \
  --mount type=tmpfs,dst=/var/lib/postgresql/data --env POSTGRES_HOST_AUTH_METHOD=trust postgres:debian
import_tunnel_image 1
start_laptop
file=$CLUSTER_DIR/office.conf
add=(ctl tunnel add --image tunnel:test --constraint node.hostname==node1 --network office)
leftovers() { ctl tunnel ls -q; ctl secret ls -q --filter label=swarmd.tunnel; }

refused 'invalid --public-key' "${add[@]}" --public-key abc laptop
refused 'cannot join ingress' "${add[@]}" --network ingress laptop
refused 'already named db' "${add[@]}" db
refused 'was not added' "${add[@]}" --port 4789 laptop
token=$(ctl token create -q --role operator tunnels)
refused 'only an admin' as "$token" "${add[@]}" laptop
refused 'no such tunnel' ctl tunnel rm db
is "what the refusals left" "" "$(leftovers)"

succeeds policy set --default --level baseline
key=$(wg genkey) entry=$(($(leader) == 2 ? 3 : 2))
"${add[@]}" --endpoint 198.18.0.1$entry --endpoint 198.18.0.1$((5 - entry)) --public-key "$(wg pubkey <<<"$key")" laptop |
  sed "s|YOUR-PRIVATE-KEY|$key|" >"$file"
succeeds policy rm --default
refused 'only an admin' as "$token" ctl service rm laptop
handshake() { ctl tunnel ls --format '{{.LastHandshake}}'; }
is "the handshake before the machine is up" "none with this task" "$(handshake)"
! finds /dev/udp "$file" || fail "the file opens a socket, which Ubuntu's profile denies"
"$laptop" install -m 600 "$file" /etc/wireguard
"$laptop" wg-quick up office &>"$file.log" || fail "wg-quick: $(<"$file.log")"

echo "both directions (at $SECONDS s)"
sql() { PGCONNECT_TIMEOUT=2 "$laptop" timeout 20 psql -h db -U postgres -Atc "$1"; }
eventually 30 "PostgreSQL by its name" sql 'select 1'
is "a query and an answer far above the MTU" 100001 "$(sql "select '$(printf %0100000d 0)'" | wc -c)"
handshake | finds ' ago$' || fail "the handshake: $(handshake)"
is "the handshake for a caller that may not ask" unknown "$(as "$token" handshake)"
serve_in_background client busybox httpd -f -p 8000 -h "$root/Compose/tunnel"
eventually 10 "the machine's server" cluster client curl -fs -m 3 http://127.0.0.1:8000/Dockerfile
refused . ctl service exec db timeout 3 wget -O- http://laptop:8000/Dockerfile
succeeds service update --detach --allow-from db laptop
eventually 10 "the machine by its name" ctl service exec db timeout 3 wget -qO- http://laptop:8000/Dockerfile

db_pid=$(task db .Status.ContainerStatus.PID)
# address SERVICE NETWORK: that of its task.
address() { task "$1" ".NetworksAttachments[] | select(.Network.Spec.Name == \"$2\") | .Addresses[0]" | cut -d/ -f1; }
db_address=$(address db office) laptop_address=$(address laptop office)
# through ADDRESS:PORT: connects by the tunnel, whatever the machine's routes say.
through() { "$laptop" socat -u /dev/null "TCP:$1,so-bindtodevice=office,connect-timeout=0.5" 2>/dev/null; }
outward() { through "$db_address:5432"; }
inward() { nsenter --net="/proc/$db_pid/ns/net" socat -u /dev/null "TCP:$laptop_address:8000,connect-timeout=0.5"; }
is_open() { outward && inward; }
is_closed() { ! outward && ! inward 2>/dev/null; }

echo "a machine that sends everything into the tunnel (at $SECONDS s)"
"$laptop" wg set office peer "$("$laptop" wg show office peers)" allowed-ips 0.0.0.0/0
eventually 10 "the chosen network" is_open
for target in 198.18.0.11:2377 198.18.0.12:5432 "${db_address%.*}.1:2377" "$(address db other):5432" \
  "$(address db ingress):5432"; do
  ! through "$target" || fail "the machine reaches $target"
done

echo "allow lists and quarantine (at $SECONDS s)"
for name in db laptop; do succeeds service update --detach --allow-from none $name; done
eventually 10 "both lists to refuse" is_closed
succeeds service update --detach --allow-from laptop:5432 db
succeeds service update --detach --allow-from db:8000 laptop
eventually 10 "both lists to admit" is_open
succeeds quarantine laptop
eventually 10 "the quarantine" is_closed
succeeds quarantine --release laptop
eventually 20 "the release" is_open

echo "newer images, from a mirror of Docker Hub on node 1 (at $SECONDS s)"
mirror=127.0.0.1:5099
printf 'version: 0.1\nstorage: {inmemory: {}}\nhttp: {addr: "%s"}\n' $mirror >"$CLUSTER_DIR/mirror.yml"
serve_in_background run 1 docker-registry serve "$CLUSTER_DIR/mirror.yml"
restart 1 --registry-mirror http://$mirror
await_healthy
# publish NAME INSTRUCTION
publish() {
  printf 'FROM tunnel:test\n%s\n' "$2" | ctl build -q -t "$mirror/$1" -f - "$root/Compose/tunnel" >/dev/null
  succeeds push "$mirror/$1"
  succeeds image rm "$mirror/$1"
}
updates() { ctl tunnel update --quiet "${@:2}" | finds -E "$1" || fail "tunnel update does not say '$1'"; }
refused 'no such tunnel' ctl tunnel update db
refused 'only an admin' as "$token" ctl tunnel update
refused 'cannot look up tunnel:test' ctl tunnel update
# As an earlier release made it.
succeeds service update --detach --update-order stop-first --update-failure-action pause laptop
first=$(task laptop .ID)
publish swarm/tunnel:1 'ENV PATH=/absent'
refused 'went back to tunnel:test' ctl tunnel update --quiet --image $mirror/swarm/tunnel:1
is "the task after a failed update" "$first" "$(task laptop .ID)"
ctl image tag tunnel:test swarmd-tunnel:latest
updates '^Updated laptop from tunnel:test' --no-resolve-image --image swarmd-tunnel laptop
publish library/debian:13 'ENV BUILD=1'
updates '^Updated laptop from swarmd-tunnel:latest to swarmd-tunnel:latest@sha256:'
updates '^Nothing is newer'
publish library/debian:13 'ENV BUILD=2'
updates '^Updated laptop from swarmd-tunnel:latest@'
laptop_address=$(address laptop office)
eventually 20 "the machine's file to work with the new task" is_open
restart 1
await_healthy

echo "an idle machine keeps its session (at $SECONDS s)"
port=$("$laptop" wg show office listen-port)
sleep 7
is "the machine's port" "$port" "$("$laptop" wg show office listen-port)"

echo "the endpoint's node goes silent (at $SECONDS s)"
entry=$("$laptop" wg show office endpoints | grep -oP '\d(?=:)')
cluster cut "$entry" >/dev/null
eventually 20 "the other endpoint" is_open
cluster heal "$entry" >/dev/null
await_healthy

echo "the removal (at $SECONDS s)"
is "the removal" laptop "$(ctl tunnel rm laptop 2>&1)"
is_closed || fail "the machine is still connected"
is "what the removal left" "" "$(leftovers)"
"$laptop" wg-quick down office 2>/dev/null
stop_laptop
stop_servers
succeeds service rm db
succeeds token rm tunnels
for name in office other; do eventually 20 "the removal of network $name" ctl network rm $name; done
