# Runs scripts one after another on one cluster. Source it after common.sh.
# shellcheck disable=SC2034,SC2154  # common.sh shares these variables

# run_in_sequence START CHECK FILE...: sources each file in a subshell, and then calls CHECK. START makes the cluster.
# A part that fails leaves the cluster in an unknown state, so the later parts get a new one.
run_in_sequence() {
  local start_cluster=$1 check_cluster=$2 failed_parts=() part part_status=1
  shift 2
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
    (set -e; source "$part")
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
