#!/bin/bash
# The swarm's end of one machine's WireGuard tunnel. To services, this task is the machine.
#   tunnel run KEY GATEWAY MACHINE SUBNET...   the machine's public key, both ends' addresses, and what it may reach
#   tunnel handshake                           prints the seconds since the last handshake, or "none"
#   tunnel close                               cuts the machine off, and prints "closed"
# KEEPALIVE has the seconds between keepalives, by which a machine with several endpoints notices a lost node.
set -euo pipefail

# Each rule names its link, so that nothing follows the default route if the service loses a network.
rules() {
  local subnet link
  cat <<END
table inet tunnel {
  chain input {
    type filter hook input priority filter
    iifname wg0 ip daddr != $gateway drop
    iifname != wg0 ip daddr $gateway drop
  }
  chain forward {
    type filter hook forward priority filter; policy drop
    ct state established,related accept
    ct state invalid drop
  }
  chain inward { type nat hook prerouting priority -100; }
  chain outward { type nat hook postrouting priority 100; iifname wg0 masquerade; }
}
END
  for subnet in "$@"; do
    read -r _ link _ < <(ip -o -4 address show to "$subnet") || continue
    echo "add rule inet tunnel forward iifname wg0 oifname $link ip daddr $subnet accept"
    echo "add rule inet tunnel forward iifname $link oifname wg0 ct status dnat accept"
    echo "add rule inet tunnel inward iifname $link ip saddr $subnet fib daddr . iif type local dnat ip to $machine"
  done
}

run() {
  local key=$1 gateway=$2 machine=$3
  trap 'exit 0' TERM INT
  rules "${@:4}" | nft -f -
  if ip link add wg0 type wireguard 2>/dev/null; then
    echo "using the kernel's WireGuard"
  else
    echo "using wireguard-go"
    WG_PROCESS_FOREGROUND=1 wireguard-go wg0 &
    until [ -S /var/run/wireguard/wg0.sock ]; do kill -0 $!; sleep 0.05; done
  fi
  # Ubuntu's AppArmor profile for wg lets it read a pipe, but no file outside /etc/wireguard.
  wg set wg0 listen-port 51820 private-key <(cat /run/secrets/key) \
    peer "$key" allowed-ips "$machine/32" persistent-keepalive "${KEEPALIVE:-off}"
  ip address add "$gateway" peer "$machine" dev wg0
  ip link set wg0 mtu 1280 up
  dnsmasq --keep-in-foreground --conf-file=/dev/null --pid-file= --log-facility=- --no-hosts --no-resolv \
    --cache-size=0 --server=127.0.0.11 --bind-dynamic --listen-address="$gateway" &
  # If either program ends, so does the task, and the swarm replaces it.
  wait -n
  exit 1
}

case ${1:-} in
  run) run "${@:2}" ;;
  handshake)
    read -r _ last < <(wg show wg0 latest-handshakes)
    if [ "$last" = 0 ]; then echo none; else echo $((EPOCHSECONDS - last)); fi ;;
  close) ip link set wg0 down && echo closed ;;
  *) echo "usage: tunnel run|handshake|close" >&2; exit 2 ;;
esac
