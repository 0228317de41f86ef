# Runs the examples of a page of the manual on the cluster. Source it after common.sh.
# shellcheck disable=SC2154  # common.sh sets $root
examples() { python3 -B "$root/Tests/ClusterTests/Scenarios/lib/examples.py" "$1" "$example_page" "${@:2}"; }

# stand_in SHOWN REAL: commands and files get REAL in place of SHOWN, and their output gets SHOWN back.
stand_in() { shown_texts+=("$1") real_texts+=("$2"); }
stand_in 192.0.2. 198.18.0.
# translate FROM TO TEXT: the first two name the arrays of `stand_in`. Later entries go first.
translate() {
  local -n from=$1 to=$2
  local text=$3 index
  for ((index = ${#from[@]} - 1; index >= 0; index--)); do text=${text//"${from[index]}"/"${to[index]}"}; done
  printf '%s\n' "${text//"$CLUSTER_DIR"\/n[1-9]\/data//var/lib/swarmd}"
}
write_example() {
  mkdir -p "$(dirname "$example_home/$1")"
  translate shown_texts real_texts "$2" >"$example_home/$1"
}

# at_prompt MACHINE COMMAND: each machine keeps its variables and its directory between commands.
at_prompt() {
  local state=$example_home/.shell-$1 host=${1/laptop/client}
  if [ ! -e "$state" ]; then
    echo "cd '$example_home'" >"$state"
    [ "$1" = laptop ] || echo "DOCKER_HOST=unix://$CLUSTER_DIR/n${1#node}/swarmd.sock" >>"$state"
  fi
  # Without a host of its own, the laptop's client must not find a daemon of this machine.
  env -u DOCKER_HOST -u SWARM_HOST -u DOCKER_CONFIG -u XDG_CONFIG_HOME HOME="$example_home" TZ=UTC \
    PATH="$(realpath "$SWARM_BIN"):$PATH" nsenter --net="/run/netns/$CLUSTER_NAME-$host" unshare --mount \
    timeout 300 bash -c "mount -t tmpfs tmpfs /run || exit; set -a; source '$state'
      trap '{ export -p; echo cd \"\$PWD\"; } >$state' EXIT
      $2" 2>&1 </dev/null
}

# run_example INDEX LINE MACHINE STATUS once|retry COMMAND: leaves what it printed in $example_output.
run_example() {
  local status problem seconds=90 started=$SECONDS
  [ -z "${UPDATE_MANUAL:-}" ] || seconds=10
  while :; do
    status=0
    example_output=$(at_prompt "$3" "$(translate shown_texts real_texts "$6")") || status=$?
    example_output=$(translate real_texts shown_texts "$example_output")
    if [ $status != "$4" ]; then problem="it exited with $status, not $4"
    else problem=$(examples compare "$1" 2>&1 <<<"$example_output") || problem=${problem:-no comparison}; fi
    [[ -n $problem && $5 = retry && $((SECONDS - started)) -lt $seconds ]] || break
    sleep 1
  done
  echo "${example_page##*/}:$2: $((SECONDS - started)) s: ${6%%$'\n'*}"
  [ -n "$problem" ] || return 0
  [ -n "${UPDATE_MANUAL:-}" ] || fail "${example_page##*/}:$2: $6: $problem. Its output:"$'\n'"$example_output"
  echo "RECORDED, because $problem"$'\n'"$example_output"
  examples record "$1" <<<"$example_output"
}

# run_examples PAGE: in $example_home, or else in a new directory. It has a link to Compose/.
run_examples() {
  local example_page=$root/Sources/Documentation/$1
  example_home=${example_home:-$(mktemp -d "$CLUSTER_DIR/examples-XXXXXX")}
  [ -e "$example_home/Compose" ] || ln -s "$root/Compose" "$example_home/Compose"
  stand_in /home/me "$example_home"
  examples script >"$example_home/.steps"
  # shellcheck source=/dev/null
  source "$example_home/.steps"
}
