# The examples of networking.md. delivery.sh runs its floating address.
# shellcheck shell=bash
stand_in 2001:db8:: fd00:198:18::
run_examples networking.md
ctl service rm web client >/dev/null
for network in app backend; do eventually 30 "the network $network is free" ctl network rm $network; done
