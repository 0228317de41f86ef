# A step that fails, the progress of one that runs, and clients that are interrupted or killed.
# shellcheck shell=bash disable=SC2016,SC2154  # Dockerfiles expand their own variables, and buildx.sh sets `clients`

failure() {
  project app 'RUN echo reason $((6 * 7)); exit 3'
  if docker build -t failed --iidfile id app >output 2>&1; then fail "a failing step passed: $(cat output)"; fi
  says 'reason 42'
  says 'ERROR.*exit status 3'
  if has_image failed || [ -e id ]; then fail "a failed build gave an image"; fi
}

daemon=$(<"$CLUSTER_DIR/n1/swarmd.pid")
lasting_children=$(pgrep -P "$daemon")
# footprint: a line for each job, process, namespace and connection of builds.
footprint() {
  find "$CLUSTER_DIR/n1/data/builds/jobs" -mindepth 1 -maxdepth 1 -printf 'job %P\n'
  { pgrep -P "$daemon"; pgrep -xf "sleep 1$$"; } | grep -vxF "$lasting_children" | sed 's/^/process /' || true
  awk '$5 ~ "^/run/swarmd/network/netns/" { print "namespace", $5 }' "/proc/$daemon/mountinfo"
  cluster client ss -Hxp | sed -n "/pid=$daemon,/s/^/connection /p"
}
has_footprint() { [ "$(footprint | cut -d' ' -f1 | uniq | xargs)" = "$1" ]; }

interruptions() {
  local signal
  project app 'RUN echo started $((6 * 7)); sleep 1'$$
  for signal in INT KILL; do
    # As in a terminal, the signal goes to the client and its plugin. A background job would ignore INT.
    : >output
    cluster client setsid --wait env --default-signal=INT sh -c 'echo $$ >pid; exec docker build -t stopped app' &>output &
    eventually 30 "the output of a running step" finds 'started 42' output
    eventually 10 "the step's process" pgrep -xf "sleep 1$$"
    eventually 10 "the running build's footprint" has_footprint "job process namespace connection"
    kill -s $signal -- "-$(<pid)"
    eventually 10 "the client ends after $signal" test ! -e "/proc/$(<pid)"
    if wait $! 2>/dev/null; then fail "the client reported success after $signal"; fi
    eventually 20 "nothing is left after $signal" has_footprint ""
  done
  if has_image stopped; then fail "an interrupted build gave an image"; fi
}

with_each failure
with_each interruptions
