# shellcheck shell=bash disable=SC2154
# An application behind stock wg-quick: published ports answer, and its own traffic and DNS go through the tunnel.
# shellcheck source=Scripts/trials.d/tunnel.sh
source "$root/Scripts/trials.d/tunnel.sh"
work=$(mktemp -d "$CLUSTER_DIR/wg-quick-XXXXXX")
start_laptop
trap 'stop_servers; "$laptop" ip link del provider; stop_laptop' EXIT

mapfile -t programs < <(type -P bash sh readlink stat sort cat touch sleep ip nft wg wg-quick wireguard-go)
install -D -t "$work/image/bin" "${programs[@]}"
# /proc/sys is read-only in a container, so the stack file sets what wg-quick would.
install "$(type -P true)" "$work/image/bin/sysctl"
install "${laptop%/*}/resolvconf" "$work/image/bin"
{ ldd "$work"/image/bin/* 2>/dev/null || true; } | grep -oP '\s\K/\S+' | sort -u | xargs cp --parents -t "$work/image"
tar -C "$work/image" -c . | ctl image import -c 'ENV PATH=/bin' - wg-quick:test >/dev/null

# The provider is on the cluster's client. It has a resolver, and a server that says its client's address.
client_key=$(wg genkey) server_key=$(wg genkey)
install -m 600 /dev/stdin "$work/provider.conf" <<END
[Interface]
PrivateKey = $server_key
Address = 10.99.0.1/24
ListenPort = 51820
[Peer]
PublicKey = $(wg pubkey <<<"$client_key")
AllowedIPs = 10.99.0.2/32
END
"$laptop" wg-quick up "$work/provider.conf" &>"$work/log" || fail "wg-quick: $(<"$work/log")"
"$laptop" dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts --bind-interfaces \
  --listen-address 10.99.0.1 --host-record=site.example,198.18.0.200 2>/dev/null &
background_servers+=($!)
# shellcheck disable=SC2016 # socat's shell expands it
"$laptop" socat TCP4-LISTEN:8099,fork,reuseaddr SYSTEM:'echo $SOCAT_PEERADDR' &
background_servers+=($!)

CLIENT_KEY=$client_key SERVER_KEY=$(wg pubkey <<<"$server_key") \
  ctl stack deploy --quiet --resolve-image never --wait --timeout 2m -c "$parts/wg-quick/vpn.yml" media >/dev/null
network=--net=/proc/$(docker inspect -f '{{.State.Pid}}' "$(docker ps -qf name=media_vpn.1)")/ns/net
nsenter "$network" socat UDP4-RECVFROM:53,fork PIPE &
background_servers+=($!)
answers() { cluster client curl -fs -m 2 -o /dev/null "http://$1/"; }
echoes() { [ "$(cluster client socat - UDP4:198.18.0.12:8092 <<<ping)" = ping ]; }
is_in_tunnel() { [ "$(ctl service exec media_app nc -w 5 site.example 8099 </dev/null)" = 10.99.0.2 ]; }

for address in 198.18.0.11:8090 198.18.0.12:8090 198.18.0.11:8091 '[fd00:198:18::11]:8090'; do
  eventually 10 "an answer at $address" answers "$address"
done
eventually 10 "an answer over UDP" echoes
eventually 10 "the application resolves a name and connects through the tunnel" is_in_tunnel
own=$(nsenter "$network" ip -4 -br address show eth0 | grep -oP '[\d.]+(?=/)')
is "a call from the task's own address" "" \
  "$(nsenter "$network" socat -u "TCP4:198.18.0.200:8099,bind=$own,connect-timeout=1" - 2>/dev/null)"

echo "-- new rules while the daemon is down"
cluster stop 1 TERM >/dev/null
nsenter "$network" sh -ec 'ip rule del table 51820; ip rule add not fwmark 51820 table 51820
  ip rule del table main suppress_prefixlength 0; ip rule add table main suppress_prefixlength 0'
answers 198.18.0.11:8091 || fail "no answer after wg-quick's rules were added again"
cluster start 1 >/dev/null
await_healthy
eventually 10 "an answer after the restart" answers 198.18.0.12:8090
stop_servers
ctl stack rm --wait media >/dev/null
