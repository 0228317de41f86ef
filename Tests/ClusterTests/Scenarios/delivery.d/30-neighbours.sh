# Programs find each other as on Docker: by their own addresses, by short names, at the gateway, and from a build.
# shellcheck disable=SC2154  # run_parts sets $parts
work=$CLUSTER_DIR/habits udp=(python3 -B "$parts/outside/udp.py")
mkdir -p "$work/context"
musl-gcc -static -o "$work/musl" "$parts/outside/resolve.c"
gcc -o "$work/glibc" "$parts/outside/resolve.c"
echo host >"$work/index.html"
printf 'nameserver 198.18.0.200\nsearch empty.example corp.example\n' >"$work/resolv.conf"
on_host 1 mount --bind "$work/resolv.conf" /etc/resolv.conf
trap 'stop_servers; on_host 1 umount /etc/resolv.conf' EXIT
serve_in_background client dnsmasq -d -C /dev/null --no-resolv --no-hosts --listen-address=198.18.0.200 --bind-interfaces \
  --host-record={nas,peer}.corp.example,198.18.0.200 --host-record=nas.lab.example,198.18.0.201 --address=/#/
# The host's programs, for a container.
programs=()
for folder in /usr /lib /lib64 /etc/java-*-openjdk "$work"; do
  [ ! -e "$folder" ] || programs+=(--mount "type=bind,src=$folder,dst=$folder,readonly")
done
ctl network create -d overlay --attachable --label com.docker.stack.namespace=shop shop_back >/dev/null
server=(busybox:latest httpd -f -h /www)
create own --network shop_back --constraint node.hostname==node1 -p 8301:80 -p 8301:5300/udp "${programs[@]}" "${server[@]}"
create peer --network shop_back --constraint node.hostname==node2 -p 8302:80 "${server[@]}"
inside() { ctl service exec own "$@"; }
gets() { "${@:2}" curl -fs -m 2 -o /dev/null "http://$1/"; }
eventually 60 "the peer answers" inside timeout 2 /bin/wget -qO- http://peer/

echo "== a task's own address is on its overlay"
own=$(ask own.1 tasks.own) peer=$(ask own.1 peer)
read -r first ingress < <(cluster enter 1 own.1 hostname -I)
is "the first interface" "$own" "$first"
is "the default route" "eth0 $own" "$(cluster enter 1 own.1 ip -j route get 198.18.0.200 | jq -r '.[0] | .dev + " " + .prefsrc')"
eventually 10 "the peer reaches it" gets "$own" cluster enter 2 peer.1
if gets "$ingress" cluster enter 2 peer.1; then fail "ingress is open between tasks"; fi
serve_in_background enter 1 own.1 "${udp[@]}" serve 0.0.0.0 5300
eventually 10 "UDP from the peer" cluster enter 2 peer.1 "${udp[@]}" call "$own" 5300
for node in 1 3; do
  eventually 10 "TCP through node $node" gets 198.18.0.1$node:8301 cluster client
  eventually 10 "UDP through node $node" cluster client "${udp[@]}" call 198.18.0.1$node 8301
done
eventually 10 "UDP from the node itself" cluster run 1 "${udp[@]}" call 127.0.0.1 8301

echo "== search domains work, and a service's name wins"
for library in musl glibc; do is $library "198.18.0.200 $peer" "$(inside "$work/$library" nas peer | xargs)"; done
if is_selected delivery.d/30-neighbours.sh:java; then
  javac -d "$work" "$parts/outside/Addresses.java"
  is Java "$own 198.18.0.200 $peer" "$(inside "$(realpath /usr/bin/java)" -cp "$work" Addresses nas peer | xargs)"
fi
refused "dial tcp 198.18.0.200:1:" inside env GODEBUG=netdns=go /usr/bin/skopeo inspect docker://nas:1/a
refused "dial tcp $peer:1:" inside env GODEBUG=netdns=go /usr/bin/skopeo inspect docker://peer:1/a
is "a container's own domain" 198.18.0.201 "$(ctl run --rm --dns-search lab.example -v "$work:/w" busybox:latest /w/musl nas)"

echo "== a bridge's gateway is the host"
eventually 10 "a published port at 172.17.0.1, from an overlay" gets 172.17.0.1:8302 cluster enter 1 own.1
ctl network create --subnet 172.29.0.0/24 near >/dev/null
near=$(ctl run -d --name near --network near -p 172.29.0.1:8303:80 "${server[@]}")
serve_in_background run 1 busybox httpd -f -p 172.29.0.1:8304 -h "$work"
serve_in_background run 1 "${udp[@]}" serve 172.29.0.1 8305
serve_in_background run 1 "${udp[@]}" serve 0.0.0.0 8306
for port in 8302 8303 8304; do
  eventually 10 "port $port from the node" gets 172.29.0.1:$port cluster run 1
  eventually 10 "port $port from a container" gets 172.29.0.1:$port cluster enter 1 "$near"
done
for port in 8301 8305 8306; do eventually 10 "UDP port $port" cluster enter 1 "$near" "${udp[@]}" call 172.29.0.1 $port; done
eventually 10 "UDP from the node to its own server" cluster run 1 "${udp[@]}" call 172.29.0.1 8306

echo "== a build joins a network, under the policies of its stack"
# fetch HOST NETWORK STACK
fetch() {
  printf 'FROM busybox:latest\nRUN for try in 1 2 3; do timeout 2 wget -qO- http://%s/ && exit; done\n' "$1" >"$work/context/Dockerfile"
  ctl build -q --no-cache --network "$2" --stack "$3" -t "$3_site" "$work/context" >/dev/null
}
fetch near near shop
ctl service update -d --label-add com.swarmd.allow.from=shop/build:80 peer >/dev/null
is_closed() { ! gets "$peer" cluster enter 1 own.1; }
eventually 30 "the allow list" is_closed
token=$(ctl token create -q --role deployer --stack shop --stack blog builder)
as "$token" fetch peer shop_back shop
refused 'the build failed' fetch peer shop_back blog
for network in shop_back near; do refused 'not part of stack blog' as "$token" fetch peer $network blog; done
refused 'not attachable' fetch peer ingress shop
refused 'network absent not found' fetch peer absent shop

is "repairs of routes" "" "$(cluster logs 1 | grep -E 'network repaired.*(return path|gateway address|default route)')"
stop_servers
{ ctl token rm builder; ctl service rm own peer; ctl rm -f near; ctl network rm near; ctl image rm -f shop_site; } >/dev/null
eventually 30 "the builds have left the network" ctl network rm shop_back
is "the removed gateway's routes" "" "$(cluster run 1 ip route show table local 172.29.0.1)"
