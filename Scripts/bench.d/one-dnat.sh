#!/usr/bin/env bash
# The baseline of balancer.py: two hosts without swarmd on the LAN of the cluster $CLUSTER_NAME.
#   one-dnat.sh up | down | run near|far|server COMMAND...
#
#   198.18.0.101:8108   near: one DNAT, then a routed veth to the server
#   198.18.0.102:8109   far: one DNAT, then VXLAN to near, which routes without tracking
#
# The server sees the client's address. Each path has its own server address, so replies find their way without state.
set -euo pipefail
prefix=${CLUSTER_NAME:?}

run() { nsenter --net="/run/netns/$prefix-$1" "${@:2}"; }

# add_host NAME NUMBER OTHER-NUMBER PORT SERVER-ADDRESS
add_host() {
  ip netns add "$prefix-$1"
  run "$1" ip -batch - <<END
link add eth0 up type veth peer name p-$1 netns $prefix-lan
address add 198.18.0.$2/24 dev eth0
link add vx0 up mtu 1450 type vxlan id 1 dstport 4789 remote 198.18.0.$3 nolearning
address add 10.251.0.$2/24 dev vx0
END
  run lan ip link set "p-$1" master br0 up
  run "$1" sysctl -qw net.ipv4.ip_forward=1 net.ipv4.conf.{all,vx0}.rp_filter=0
  run "$1" nft -f - <<END
table ip baseline {
  chain balance { type nat hook prerouting priority dstnat; tcp dport $4 dnat to $5; }
  chain received { type filter hook prerouting priority raw; udp dport 4789 notrack; }
  chain sent { type filter hook output priority raw; udp dport 4789 notrack; }
}
END
}

case ${1:-} in
  up)
    add_host near 101 102 8108 10.250.0.2
    add_host far 102 101 8109 10.250.0.3
    ip netns add "$prefix-server"
    run near ip -batch - <<END
link add server up mtu 1450 type veth peer name eth0 mtu 1450 netns $prefix-server
address add 10.250.0.1/24 dev server
rule add from 10.250.0.3 table 100
route add default via 10.251.0.102 table 100
END
    run near nft "add rule ip baseline received ip saddr 10.250.0.3 notrack
      add rule ip baseline received ip daddr 10.250.0.3 notrack"
    run far ip route add 10.250.0.3 via 10.251.0.101
    run server ip -batch - <<END
link set eth0 up
address add 10.250.0.2/24 dev eth0
address add 10.250.0.3/24 dev eth0
route add default via 10.250.0.1
END
    ;;
  down) for name in near far server; do [ ! -e "/run/netns/$prefix-$name" ] || ip netns del "$prefix-$name"; done ;;
  run) run "${@:2}" ;;
  *) echo "usage: one-dnat.sh up | down | run NAME COMMAND..." >&2; exit 2 ;;
esac
