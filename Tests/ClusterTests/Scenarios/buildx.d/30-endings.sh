# A step that fails, the progress of one that runs, and clients that are interrupted or killed.
# shellcheck shell=bash disable=SC2016,SC2154  # Dockerfiles expand their own variables, and buildx.sh sets `clients`

failure() {
  project app 'RUN echo reason $((6 * 7)); exit 3'
  if docker build -t failed --iidfile id app >output 2>&1; then fail "a failing step passed: $(cat output)"; fi
  says 'reason 42'
  says 'ERROR.*exit status 3'
  if has_image failed || [ -e id ]; then fail "a failed build gave an image"; fi
}

# footprint: the daemon's jobs, child processes, namespaces and connections, and the step's process.
footprint() {
  local daemon
  daemon=$(<"$CLUSTER_DIR/n1/swarmd.pid")
  ls "$CLUSTER_DIR/n1/data/builds/jobs"
  pgrep -P "$daemon" || true
  awk '/ nsfs / { print $5 }' "/proc/$daemon/mountinfo"
  cluster client ss -Hx src "${DOCKER_HOST#unix://}"
  pgrep -xf "sleep 1$$" || true
}
has_footprint() { [ "$(footprint)" = "$1" ]; }

interruptions() {
  local signal before
  project app 'RUN echo started $((6 * 7)); sleep 1'$$
  before=$(footprint)
  for signal in INT KILL; do
    # As in a terminal, the signal goes to the client and its plugin. A background job would ignore INT.
    : >output
    cluster client setsid --wait env --default-signal=INT sh -c 'echo $$ >pid; exec docker build -t stopped app' &>output &
    eventually 30 "the output of a running step" finds 'started 42' output
    eventually 10 "the step's process" pgrep -xf "sleep 1$$"
    kill -s $signal -- "-$(<pid)"
    eventually 10 "the client ends after $signal" test ! -e "/proc/$(<pid)"
    if wait $! 2>/dev/null; then fail "the client reported success after $signal"; fi
    eventually 20 "nothing is left after $signal" has_footprint "$before"
  done
  if has_image stopped; then fail "an interrupted build gave an image"; fi
}

with_each failure
with_each interruptions
