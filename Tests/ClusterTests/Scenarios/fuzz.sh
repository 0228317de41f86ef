# Every route, requests that once did harm, and twenty seconds of new mutated ones: never a trap, a hang or a leak.
source "$(dirname "$0")/common.sh"
[ -n "$(ls "$root/Tests/ClusterTests/Corpus")" ] || fail "the corpus is empty"
"$root/Scripts/fuzz" api 20 7
"$root/Scripts/fuzz" extremes 1 1
"$root/Scripts/fuzz" buildkit 15 1

# What no single connection shows: a process started while its container is being frozen once held the thaw for a minute.
DAEMON_WRAP="env SWIFT_BACKTRACE=enable=no" cluster up 1 >/dev/null
docker run -d --name solo busybox:latest sleep 10000 >/dev/null
starts() { while [ ! -e "$CLUSTER_DIR/enough" ]; do docker exec -d solo true 2>/dev/null || true; done; }
starts & starts & starts &
for i in $(seq 12); do
  timeout 30 "$root/Scripts/cluster" docker 1 pause solo >/dev/null || fail "pause $i"
  timeout 30 "$root/Scripts/cluster" docker 1 unpause solo >/dev/null || fail "unpause $i"
done
touch "$CLUSTER_DIR/enough"; wait
is "the container in the end" running "$(docker inspect --format '{{.State.Status}}' solo)"

# A crash names its place without Swift's backtracer. The kernel gives a signal to the thread that it is sent to.
daemon=$(<"$CLUSTER_DIR/n1/swarmd.pid")
prlimit --pid "$daemon" --core=0
kill -ILL "$(grep -l '^NIO' /proc/"$daemon"/task/*/comm | cut -d/ -f5 | sed -n 1p)"
timeout 30 tail --pid "$daemon" -s 0.1 -f /dev/null || fail "the daemon has outlived its crash"
grep -q 'crashed with SIGILL.*swarmd version' "$CLUSTER_DIR/n1/log" || fail "the log does not report the crash"
grep -q 'crash frame .*SelectableEventLoop.run' "$CLUSTER_DIR/n1/log" || fail "the crash report names no function"
