# Runs scripts one after another on one cluster. Source it after common.sh.
# shellcheck disable=SC2034,SC2154  # common.sh shares these variables

# tree PID: that process and all below it.
tree() {
  local child
  echo "$1"
  for child in $(pgrep -P "$1" || true); do tree "$child"; done
}
# limit_part: ends the calling subshell at the part's deadline. The watcher is no job of it, so `wait` ignores it.
limit_part() {
  local pid=$BASHPID seconds=${PART_DEADLINE:-900}
  [[ $seconds =~ ^[1-9][0-9]*$ ]] || fail "PART_DEADLINE is '$seconds': give a number of seconds"
  ({
    timeout "$seconds" tail --pid=$pid -f /dev/null || [ $? != 124 ] || {
      echo "FAILED: the part ${part##*/} missed its deadline of $seconds s, in: $(ps -o args= --ppid $pid | head -3 | xargs -d '\n')"
      # The part's exit trap gets a minute to remove what it has made.
      tree $pid | xargs kill -TERM 2>/dev/null || true
      timeout 60 tail --pid=$pid -f /dev/null || tree $pid | xargs kill -KILL
    }
  } &)
}

# run_in_sequence START CHECK FILE...: sources each file in a subshell, and then calls CHECK. START makes the cluster.
# A part that fails leaves the cluster in an unknown state, so the later parts get a new one.
run_in_sequence() {
  local start_cluster=$1 check_cluster=$2 failed_parts=() part part_status=1
  shift 2
  [ $# != 0 ] || fail "no part is selected"
  for part; do [ -f "$part" ] || fail "there is no part ${part##*/} in ${part%/*}"; done
  while [ $# != 0 ]; do
    later_parts=${*##*/}
    [ $part_status = 0 ] || "$start_cluster"
    part=$1
    shift
    later_parts=${*##*/}
    echo "== ${part##*/} (at $SECONDS s)"
    # As the condition of `if` or `||`, the part would go on after its errors.
    set +e
    # shellcheck source=/dev/null
    (set -e; limit_part; source "$part")
    part_status=$?
    if [ $part_status = 0 ]; then
      (set -e; "$check_cluster")
      part_status=$?
    fi
    set -e
    [ $part_status != 0 ] || continue
    failed_parts+=("${part##*/}")
    explain_failure
    rm -f "$scenario_dir/errors"
    cluster down >/dev/null
  done
  echo "== done (at $SECONDS s)"
  [ ${#failed_parts[@]} = 0 ] || fail "the parts ${failed_parts[*]}"
}
