#!/usr/bin/env bash
# From bare servers to HTTPS with the template `web`, then a fourth node and an upgrade, all through sshd.
# shellcheck source=Tests/ClusterTests/Scenarios/lib/parts.sh
source "$(dirname "$0")/lib/parts.sh"
# shellcheck source=Tests/ClusterTests/Scenarios/fleet/servers.sh
source "$root/Tests/ClusterTests/Scenarios/fleet/servers.sh"
start_servers 4
make_packages "$SWARM_BIN" swarmd=git1.old next=git2.new
version=$("$SWARM_BIN/swarmctl" --version | cut -d' ' -f3)
add() { client swarmctl node add --package swarmd.deb "$@"; }
upgrade() { client swarmctl swarm upgrade --package next.deb "$@"; }
# before_dpkg SERVER COMMAND: apt runs COMMAND first, and gives up if it fails.
before_dpkg() { echo "DPkg::Pre-Invoke { \"$2\"; };" | on_server "$1" tee /etc/apt/apt.conf.d/hook >/dev/null; }

echo "== refusals leave the server unchanged (at $SECONDS s)"
mkdir -p "$home/foreign/DEBIAN"
printf '%s\n' 'Package: swarmd' 'Version: 1' 'Architecture: s390x' 'Maintainer: none' 'Description: empty' \
  >"$home/foreign/DEBIAN/control"
dpkg-deb --build "$home/foreign" >/dev/null
head -c 100000 "$home/swarmd.deb" >"$home/cut.deb"
printf 'Host stranger\nHostName 198.18.0.11\nHostKeyAlias stranger\n' >>"$home/ssh_config"
refused 'host key is unknown' add root@stranger
refused 'needs sudo' add guest@server1
refused 'the package is for s390x' add --package foreign.deb root@server1
refused 'damaged' add --package cut.deb root@server1
refused 'start another swarm with --new-swarm' \
  client swarmctl --host tcp://198.18.0.12:2375 node add --package swarmd.deb root@server1
on_server 1 test ! -e /var/lib/swarmd-install || fail "a refused command changed the server"

echo "== the tutorial (at $SECONDS s)"
work=$home blocks getting-started.md "From a terminal" sh
mv "$home/sh/1" "$home/sh/web"
work=$home blocks install.md "Install over ssh" sh
sed -i 's/10\.0\.0\.2/198.18.0.11/' "$home/sh/1"
# step NAME: runs that block in the directory and the environment that the one before left.
step() {
  # shellcheck disable=SC2016
  client bash -ec '[ ! -e shell ] || { source shell; cd "$PWD"; }; source ~/sh/"$1"; export -p >~/shell' - "$1"
}
# As at a first boot, another program has apt's lists (docker/docker-install#366), here until the installation waits.
on_server 1 systemd-run --quiet /usr/bin/python3 -c 'import fcntl, os
fcntl.lockf(os.open("/var/lib/apt/lists/lock", os.O_RDWR | os.O_CREAT), fcntl.LOCK_EX)
os.system("touch /run/locked; until grep -qs ^Waiting /var/lib/swarmd-install/log; do sleep 0.5; done")'
eventually 30 "the lock on apt's lists" on_server 1 test -e /run/locked
step 1 | tee "$home/added"
on_server 1 grep -q '^Waiting.*lists/lock' /var/lib/swarmd-install/log || fail "node add did not wait for apt's lists"
finds 'server1: apt: Setting up swarmd' "$home/added" || fail "node add showed no progress of apt"
is "the managers" "Leader Reachable Reachable" "$(ctl node ls --format '{{.ManagerStatus}}' | sort | xargs)"
node_count=3
for node in 1 2 3; do
  cluster ctl $node image import -c 'CMD ["sh"]' -c 'ENV PATH=/bin' - busybox:latest <"$CLUSTER_DIR/busybox.tar" >/dev/null
done
# shellcheck source=Tests/ClusterTests/Scenarios/fleet/tutorial.sh
(source "$root/Tests/ClusterTests/Scenarios/fleet/tutorial.sh")

echo "== a repeated command changes nothing (at $SECONDS s)"
state() {
  on_server 1 systemctl show --property MainPID swarmd
  ctl node inspect --format '{{json .Spec}}' server1
  client swarmctl context ls --quiet
}
before=$(state)
add deploy@server1 | finds 'already in this swarm'
is "the state after the second run" "$before" "$(state)"

echo "== a lost connection, another swarm and a blocked port (at $SECONDS s)"
before_dpkg 4 'systemctl stop ssh'
refused 'connection failed or was lost' add root@server4
eventually 60 "the installation finishes by itself" on_server 4 test -e /var/lib/swarmd-install/succeeded
before_dpkg 4 true
on_server 4 systemctl start ssh
cluster ctl 4 swarm init >/dev/null
refused 'a node of another swarm' add root@server4
cluster ctl 4 swarm leave --force >/dev/null
cluster run 4 nft 'add table inet wall; add chain inet wall in { type filter hook input priority 0; }
  add rule inet wall in tcp dport 2377 reject with tcp reset'
refused 'control traffic does not reach server4' add --manager root@server4
fourth() { ctl node inspect --format '{{.Spec.Role}} {{.Spec.Availability}}' server4; }
is "the node behind the firewall" "worker pause" "$(fourth)"
cluster run 4 nft delete table inet wall
add root@server4
is "the resumed node" "worker active" "$(fourth)"
journal=$(on_server 2 journalctl --no-pager)
[[ $journal == *COMMAND=*dial-stdio* && $journal != *SWMTKN* ]] || fail "sudo's log is missing, or holds a token"

echo "== an upgrade keeps the quorum (at $SECONDS s)"
create web --replicas 3 --constraint node.role==manager --publish 8080:80 busybox:latest httpd -f -h /www
eventually 30 "the service" runs web 3
on_server 3 systemctl stop swarmd
refused 'would lose the quorum' upgrade --timeout 0s server2
on_server 3 systemctl start swarmd
node_count=4
await_healthy

echo "== it stops at a failure, resumes, and unlocks managers (at $SECONDS s)"
ctl swarm update --autolock >/dev/null
eventually 30 "the service" runs web 3
tasks=$(ctl service ps --quiet web) failing=$(leader 1)
# shellcheck disable=SC2016
cluster client sh -c 'until [ -e "$0" ]; do
  curl -s -m 20 -w "%{stderr}%{http_code}\n" "http://198.18.0.1[1-4]:8080" >/dev/null; sleep 0.2; done' \
  "$home/stop" 2>"$home/requests" &
load=$!
before_dpkg "$failing" false
upgrade --backup-dir "$home/backups" >"$home/output" 2>&1 && fail "the upgrade did not fail"
finds "stopped at server$failing" "$home/output" || fail "$(cat "$home/output")"
kept=("$home"/backups/*)
is "the last line" "Kept until the upgrade succeeds: ${kept[0]} and ${kept[1]}." "$(tail -1 "$home/output")"
cp -r "$home/backups" "$home/copies"
touch "$home/backups/own.backup"
is "the failed node and the worker" "$version+git1.old $version+git1.old" \
  "$(ctl node inspect --format '{{.Description.Engine.SwarmdVersion}}' "server$failing" server4 | xargs)"
before_dpkg "$failing" true
upgrade --backup-dir "$home/backups"
is "the files after success" own.backup "$(ls "$home/backups")"
touch "$home/stop"
wait $load
is "the versions" "$version+git2.new" "$(ctl node ls --format '{{.EngineVersion}}' | sort -u)"
is "the results at the published port" 200 "$(sort -u "$home/requests")"
is "the tasks" "$tasks" "$(ctl service ps --quiet web)"
is "a third run" "Nothing to upgrade." "$(upgrade | tail -1)"
refused 'newer than' upgrade --package swarmd.deb server4

echo "== a server that has left returns beside its former node (at $SECONDS s)"
cluster ctl 4 swarm leave >/dev/null
add --package next.deb root@server4 | finds 'ready as the worker'

echo "== the backup opens with its passphrase (at $SECONDS s)"
backup=$home/copies/${kept[0]##*/}
cluster ctl 4 swarm leave >/dev/null
cluster cut 4
cluster ctl 4 swarm restore --passphrase-file "${backup%.backup}.passphrase" "$backup" >/dev/null
is "the restored service" web "$(cluster ctl 4 service ls --format '{{.Name}}')"

echo "== a server with a public address uses its private one for overlays (at $SECONDS s)"
cluster ctl 4 swarm leave --force >/dev/null
cluster run 4 ip -batch - <<'END'
link add public0 type bridge
link set public0 up
address add 203.0.113.4/24 dev public0
route replace default via 203.0.113.1
END
on_server 4 systemctl restart swarmd
cluster heal 4
client swarmctl node add --new-swarm --package next.deb root@server4 >/dev/null
is "the swarm's data path" 198.18.0.14 \
  "$(curl -sS --unix-socket "$CLUSTER_DIR/n4/swarmd.sock" http://swarmd/swarmd/data-path | jq -r .Link.Address)"
