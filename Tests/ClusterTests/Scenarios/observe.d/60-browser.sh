# The dashboard in headless Chromium, on a host outside the cluster and so over TLS. Sourced by observe.sh.
# BROWSER_TESTS="logs terminal" runs only those tests of browser/dashboard.py.
# shellcheck disable=SC2154 # observe.sh defines `root` and `parts`.
command -v chromedriver >/dev/null || fail "chromedriver is missing: run Scripts/install-dependencies"
restart 1 --dashboard-addr 198.18.0.11:9000
await_healthy
read -ra tests <<<"${BROWSER_TESTS:-}"
# shellcheck source=Scripts/lib.d/debian13.sh
source "$root/Scripts/lib.d/debian13.sh"
debian_unpack trixie "$CLUSTER_DIR/xterm" node-xterm || fail "could not get Debian 13's node-xterm"
DEBIAN13_XTERM=$CLUSTER_DIR/xterm DAEMON_ARGS="$DAEMON_ARGS --dashboard-addr 198.18.0.11:9000" \
  PYTHONPATH=$root/Scripts/bench.d cluster client python3 -B -u "$parts/browser/dashboard.py" "${tests[@]}"
# The last test crashes the worker.
cluster start 4 >/dev/null
ctl service ls --quiet | xargs -r "$root/Scripts/cluster" ctl 1 service rm >/dev/null
eventually 60 "the network is removed" ctl network rm browser
eventually 60 "the volume is removed" ctl volume rm --force notes
restart 1
