# The examples of networking.md. delivery.sh runs its floating address.
# shellcheck shell=bash
run_examples networking.md

echo "-- what the page says without an example"
has_two_tasks() { [ "$(ctl service exec client nslookup -type=a tasks.web. | grep -c '^Name:')" = 2 ]; }
eventually 30 "tasks.web has both tasks" has_two_tasks
is "a slot's name" web-2 "$(ctl service exec client wget -qO- http://2.web/hostname)"
ctl service update --detach --label-rm com.swarmd.publish.address web >/dev/null
eventually 30 "the port at the gateway" ctl run --rm busybox:latest wget -qO- http://172.17.0.1:8080/hostname
eventually 30 "the port over IPv6" cluster client curl -fsS -m 2 'http://[fd00:198:18::11]:8080/hostname'
ctl network create --driver overlay --attachable --subnet fd00:77::/64 backend >/dev/null
ctl run --rm --network backend busybox:latest ip -6 address show eth0 | finds 'inet6 fd00:77::2/64' ||
  fail "an IPv6 subnet does not make the network dual-stack"
ctl service rm web client >/dev/null
for network in app backend; do eventually 30 "the network $network is free" ctl network rm $network; done
