#!/usr/bin/env bash
# Published ports follow the host's firewall: real ufw and firewalld, plain nftables and iptables, and DOCKER-USER.
# shellcheck source=Tests/ClusterTests/Scenarios/common.sh
source "$(dirname "$0")/common.sh"
cluster up 2 --managers 1 >/dev/null
work=$CLUSTER_DIR/firewall
mkdir -p "$work"/{packages,root,changes}
on1() { cluster run 1 "$@"; }

# The firewalls are unpacked into a mount namespace of node 1, so that this machine never gets one.
(cd "$work/packages" && apt-get download -qq -o APT::Sandbox::User=root ufw firewalld python3-firewall python3-nftables)
for package in "$work"/packages/*.deb; do dpkg-deb --extract "$package" "$work/root"; done
for merged in lib sbin; do [ ! -d "$work/root/$merged" ] || cp -a "$work/root/$merged" "$work/root/usr"; done
cat >"$work/enter" <<'END'
set -e
cd "$1"
mount -t tmpfs tmpfs changes
for top in usr etc; do
  mkdir changes/$top changes/$top.work
  mount -t overlay overlay -o "lowerdir=root/$top:/$top,upperdir=changes/$top,workdir=changes/$top.work" /$top
done
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /var/log
cp -L /usr/share/ufw/*.rules /usr/share/ufw/ufw.conf /etc/ufw
ln -s org.fedoraproject.FirewallD1.server.policy.choice /usr/share/polkit-1/actions/org.fedoraproject.FirewallD1.policy
mkdir /run/dbus
echo $$ >pid
exec dbus-daemon --system --nofork --nopidfile
END
"$root/Scripts/cluster" run 1 unshare --mount bash "$work/enter" "$work" >"$work/log" 2>&1 &
disown
eventually 30 "the firewalls' namespace" test -s "$work/pid"
admin() { nsenter --target "$(cat "$work/pid")" --mount --net "$@" >/dev/null; }

stranger=203.0.113.200 office=203.0.113.7 lan=198.18.0.200 stranger6=2001:db8::200 office6=2001:db8::7
on1 ip address add 203.0.113.11/24 dev eth0
on1 ip address add 2001:db8::11/64 dev eth0 nodad
for address in $stranger $office; do cluster client ip address add "$address/24" dev eth0; done
for address in $stranger6 $office6; do cluster client ip address add "$address/64" dev eth0 nodad; done
target() { case $1 in *:*) echo '[2001:db8::11]' ;; 203.*) echo 203.0.113.11 ;; *) echo 198.18.0.11 ;; esac; }
# answers CLIENT PORT
answers() {
  if [[ $2 = */udp ]]; then
    echo | cluster client socat -t 1 - "UDP:$(target "$1"):${2%/udp},bind=$1" | finds pong
  else cluster client curl -gsf -o /dev/null -m 1 --interface "$1" "http://$(target "$1"):$2/"; fi
}
is_silent() { ! answers "$@" && ! answers "$@"; }
# open CLIENT PORT..., closed CLIENT PORT...
open() { for port in "${@:2}"; do eventually 30 "$1 to reach port $port" answers "$1" "$port"; done; }
closed() { for port in "${@:2}"; do eventually 30 "$1 to be kept from port $port" is_silent "$1" "$port"; done; }
deploy() { ctl stack deploy --resolve-image never --detach -c "$work/stack.yml" shop 2>&1; }
names() { deploy | finds -F "$1"; }
doctor_says() { { ctl doctor || true; } | finds -F "$1"; }
# remedy PORT: runs the command that a deployment names.
remedy() { admin sh -c "$(deploy | grep -m 1 "port $1" | cut -d '`' -f 2)"; }
has_no_table() { ! on1 nft list tables | finds swarmd_firewall; }

cat >"$work/stack.yml" <<'END'
x-server: &server {image: "busybox:latest", command: httpd -f -h /www, stop_signal: KILL}
services:
  web:
    <<: *server
    ports: ["80:80", "443:80", "8080:80", "5432:80", "0.0.0.0:8084:80", "127.0.0.1:8085:80"]
    deploy: {placement: {constraints: [node.hostname == node2]}}
  local:
    <<: *server
    ports: [{mode: host, published: 9100, target: 80}, "5353:53/udp"]
    deploy: {placement: {constraints: [node.hostname == node1]}}
END

echo "== without a firewall"
ctl run -d --name alone --stop-signal KILL -p 9000:80 busybox:latest httpd -f -h /www >/dev/null
! names closes || fail "a warning without a firewall"
open $stranger 80 8080 5432 8084 9000 9100
"$root/Scripts/cluster" enter 1 shop_local.1 socat UDP4-RECVFROM:53,fork SYSTEM:'read -r line; echo pong' >/dev/null 2>&1 &
server=$!
disown
open $stranger 5353/udp
open $stranger6 8080 5432 9000
closed $stranger6 8084
has_no_table || fail "a host without a firewall has the table"

echo "== ufw"
admin sh -c "ufw allow from 198.18.0.12 && ufw allow 8080/tcp && ufw limit 8084/tcp && ufw --force enable"
closed $stranger 5432 9000 9100 5353/udp
closed $stranger6 5432 9000
open $stranger 80 443 8080 8084
open $stranger6 80 8080
open $lan 5432 9000 9100 5353/udp
on1 curl -sf -o /dev/null -m 5 http://203.0.113.11:5432/ || fail "the node cannot reach its own port"
ctl exec alone timeout 5 wget -q -O /dev/null http://203.0.113.11:5432/ || fail "a container cannot reach its node's port"
said=$(ctl service create --detach --no-resolve-image --name new --replicas 0 -p 6000:80 busybox:latest 2>&1)
finds -F "on node1, ufw closes port 6000/tcp to public clients. To open it, run \`ufw allow 6000/tcp\`" <<<"$said" ||
  fail "the new service's warning: $said"
is "the ports that a deployment names" "5353/udp 5432/tcp 9100/tcp" "$(deploy | grep -oP 'closes port \K\S+' | sort | xargs)"
doctor_says 'ufw closes port 9000/tcp' || fail "doctor does not name the container's port"
remedy 5353/udp
open $stranger 5353/udp
kill $server
admin sh -c "ufw allow from $office to any port 5432 && ufw allow from $office to any port 443 && ufw deny 80/tcp"
open $office 5432 443
closed $stranger 5432 443 80
closed $stranger6 443 80
closed $lan 5432 80
admin ufw reload
closed $stranger 5432

echo "== while the daemon is down, and after its start"
cluster stop 1 KILL
is_silent $stranger 9100 || fail "the port opened with the daemon's end"
open $office 5432
admin ufw allow 9100/tcp
cluster start 1
open $stranger 9100
is_silent $stranger 9000 || fail "the port opened with the daemon's start"
admin ufw disable
open $stranger 80 5432 9000
eventually 30 "the table's removal" has_no_table

echo "== firewalld"
admin firewall-offline-cmd --zone=trusted --add-source=198.18.0.12
admin firewalld --nopid
eventually 60 "firewalld" admin firewall-cmd --state
closed $stranger 8080 5432
closed $stranger6 8080
open $stranger 80
open $lan 5432
eventually 30 "the warning" names 'firewalld closes port 8080/tcp'
remedy 8080/tcp
open $stranger 8080
open $stranger6 8080
admin firewall-cmd --add-rich-rule="rule family=ipv6 source address=$office6 port port=5432 protocol=tcp accept"
admin firewall-cmd --zone=trusted --add-source=$office
open $office6 5432
open $office 5432 9000
closed $stranger6 5432
admin firewall-cmd --reload
closed $office 5432
kill "$(pgrep --ns "$(cat "$work/pid")" --nslist mnt -x firewalld)"
open $stranger 5432

echo "== nftables, with a set and a reload that flushes everything"
rules="flush ruleset
table inet filter {
  set friends { type ipv4_addr; }
  chain input {
    type filter hook input priority 0; policy drop
    iif lo accept; ct state established,related accept; meta l4proto ipv6-icmp accept; meta mark 7 accept
    ip saddr 198.18.0.12 accept; ip saddr @friends accept; ip daddr . tcp dport { 203.0.113.11 . 8080 } accept
  }
}"
on1 nft -f - <<<"$rules"
open $stranger 8080
closed $office 5432
doctor_says 'has a rule that swarmd cannot evaluate' || fail "doctor does not name the rule for the mark"
on1 nft add element inet filter friends "{ $office }"
open $office 5432
on1 nft -f - <<<"$rules"
for _ in 1 2 3; do ! answers $stranger 5432 || fail "the reload opened the port"; done
open $stranger 8080
on1 nft delete table inet filter

for program in iptables-nft iptables-legacy; do
  echo "== $program, for IPv4 only"
  open $stranger6 5432
  on1 $program -A INPUT -p tcp --dport 5432 ! -s $office -j DROP
  closed $stranger 5432
  closed $stranger6 5432
  open $office 5432
  open $stranger6 8080
  # The table keeps its size.
  on1 $program -R INPUT 1 -p tcp --dport 8080 ! -s $office -j DROP
  closed $stranger6 8080
  eventually 30 "the warning" names "$program closes port 8080/tcp"
  on1 $program -F INPUT
done

echo "== an ipset, whose changes cause no notification"
on1 sh -c "ipset create friends hash:net && iptables -A INPUT -p tcp --dport 5432 -m set ! --match-set friends src -j DROP"
closed $office 5432
on1 ipset add friends $office
open $office 5432
closed $stranger 5432
on1 iptables -F INPUT

echo "== rules against all link-local addresses"
calls() { "$@" timeout 2 busybox wget -q -O /dev/null "http://$called/"; }
cluster client busybox httpd -p $lan:8000 -h "$work" && echo outside >"$work/index.html"
on1 busybox httpd -p 198.18.0.11:8001 -h "$work"
everything_works() {
  for called in 127.0.0.1:8080 198.18.0.11:9000; do eventually 30 "$1: the node's call of $called" calls on1; done
  for called in 198.18.0.11:8001 198.18.0.11:8080 $lan:8000; do
    eventually 30 "$1: a task's call of $called" calls cluster enter 1 shop_local.1
  done
  open $stranger 8080 9000 9100
  open $stranger6 8080
}
# The cloud's server is a stand-in on the test's own LAN.
cluster client ip address add 169.254.7.7/32 dev eth0
cluster client busybox httpd -p 169.254.7.7:8000 -h "$work"
on1 ip route add 169.254.0.0/16 dev eth0
called=169.254.7.7:8000
eventually 30 "the link-local server" calls cluster enter 1 shop_local.1
mkfifo "$work/request"
cluster client socat -t 30 - TCP:198.18.0.11:9000 <"$work/request" >"$work/response" &
caller=$!
exec 7>"$work/request"
on1 iptables-restore --noflush <<'END'
*filter
:Cloud - [0:0]
-A OUTPUT -d 169.254.0.0/16 -j Cloud
-A Cloud -d 169.254.0.0/16 -p tcp -j REJECT --reject-with tcp-reset
-I DOCKER-USER -d 169.254.0.0/16 -j DROP
-A DOCKER-USER -s 203.0.113.7 -j DROP
COMMIT
END
everything_works iptables
printf 'GET / HTTP/1.0\r\n\r\n' >&7
exec 7>&-
wait $caller
finds hello <"$work/response" || fail "a connection from before the rules has ended"
closed $office 8080
called=169.254.7.7:8000
if calls on1 || calls cluster enter 1 shop_local.1; then fail "the rules no longer guard the link-local server"; fi
on1 sh -c "iptables -F OUTPUT && iptables -F DOCKER-USER"
for hook in prerouting:raw input:filter forward:10 output:mangle postrouting:filter; do
  on1 nft "add table inet hard; add chain inet hard ${hook%:*} { type filter hook ${hook%:*} priority ${hook#*:}; }
    add rule inet hard ${hook%:*} ip daddr 169.254.0.0/16 drop"
  [[ $hook = post* ]] || on1 nft add rule inet hard "${hook%:*}" ip saddr 169.254.0.0/16 drop
done
everything_works nftables
on1 nft delete table inet hard
eventually 30 "the aliases' removal" has_no_table

echo "== DOCKER-USER"
on1 iptables -I DOCKER-USER -p tcp -m conntrack --ctorigdstport 8080 --ctdir ORIGINAL -s $office -j DROP
on1 iptables -I DOCKER-USER -p tcp -m conntrack --ctorigdstport 5432 --ctdir ORIGINAL ! -s $office -j DROP
closed $stranger6 5432
open $stranger6 8080
eventually 30 "the warning" names 'closes port 5432/tcp to IPv6 clients'
remedy 5432/tcp
open $stranger6 5432
closed $stranger 5432
