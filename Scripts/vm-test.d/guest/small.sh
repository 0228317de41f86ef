# The steps of `vm-test --small`: PostgreSQL takes writes while its neighbours use up the server.
# shellcheck shell=bash disable=SC2154  # `step` sets $registry

# once NAME COMMAND: a service without limits whose task runs once.
once() {
  swarmctl service create --quiet --detach --no-resolve-image --restart-condition none --stop-signal KILL --name "$1" \
    base:latest sh -c "$2" >/dev/null
}
reason() { swarmctl inspect --format '{{.Status.Reason}}' "$(swarmctl service ps --quiet "$1")"; }
remove() { swarmctl service rm "$1" >/dev/null; becomes 120 "the end of $1" "" swarmctl ps --quiet --filter "name=$1"; }
survivors() { { pgrep -o postgres; pgrep -x 'swarmd|swarm-keeper|containerd'; } | xargs; }
writes() { grep -c "$1" /run/writes/log || true; }
has_written() { [ "$(writes ^INSERT)" -gt "$1" ] && echo yes; }
still_writes() {
  is "the database and the daemons" "$(</run/survivors)" "$(survivors)"
  becomes 60 "another write" yes has_written "$(writes ^INSERT)"
  is "the errors of writes" "" "$(grep -v ^INSERT /run/writes/log | head -5)"
}

step_small_install() {
  local process
  mkdir -p /etc/swarmd /tmp/base/{bin,tmp}
  echo "SWARMD_INSECURE_REGISTRY=$registry" >/etc/swarmd/swarmd.env
  step_install_alone
  is "the cgroup file system" cgroup2fs "$(stat -f -c %T /sys/fs/cgroup)"
  for process in swarmd swarm-keeper containerd; do
    is "the OOM score of $process" -900 "$(<"/proc/$(pgrep -xo $process)/oom_score_adj")"
  done
  cp /bin/busybox /tmp/base/bin
  chroot /tmp/base /bin/busybox --install -s /bin
  tar -C /tmp/base -c . | swarmctl image import - base:latest >/dev/null
}

step_small_database() {
  install -d -m 777 /run/writes
  swarmctl stack deploy --compose-file small.yml --wait --timeout 600s notes
  becomes 200 "the first write" yes has_written 0
  survivors >/run/survivors
  [ "$(<"/proc/$(pgrep -o postgres)/oom_score_adj")" -ge 0 ] || fail "a task has the daemon's protection"
  # The reserve is 400 MB. Each version takes 30 MB with its cache, so fewer than half of them fit above it.
  fallocate --length $(($(df -BM --output=avail / | tr -dc 0-9) - 680))M /filler
}

step_small_deploy() {
  mkdir -p /run/shop
  cd /run/shop || exit
  head -c 10M /dev/zero >bundle
  echo "$1" >index.html
  printf 'FROM base:latest\nCOPY bundle index.html /tmp/\nCMD ["httpd", "-f", "-h", "/tmp"]\n' >Dockerfile
  # Under emulation, each step takes most of a minute.
  (($1 % 10)) || echo 'RUN md5sum /tmp/bundle >/tmp/sum' >>Dockerfile
  echo 'services: {web: {build: ., ports: ["8080:80"], stop_signal: SIGKILL}}' >stack.yml
  swarmctl stack deploy --quiet --build --wait --timeout 600s --compose-file stack.yml shop >/dev/null
  becomes 60 "the new version" "$1" request 8080
  echo "free: $(df -BM --output=avail / | tail -1); pressure: $(swarmctl node ls --format '{{.Pressure}}')"
  still_writes
}

step_small_leak() {
  once leak "exec awk 'BEGIN { while (1) kept[n++] = sprintf(\"%100000s\", n) }'"
  becomes 400 "the leak is killed" node-out-of-memory reason leak
  swarmctl explain leak || true
  remove leak
  still_writes
}

step_small_workers() {
  # shellcheck disable=SC2016
  once workers 'for n in $(seq 80); do dd if=/dev/zero bs=12M count=1 2>/dev/null | sleep 999 & sleep 0.3; done; exit 3'
  becomes 600 "the workers end" node-out-of-memory reason workers
  remove workers
  still_writes
}

step_small_build() {
  local output
  mkdir -p /run/hungry
  printf 'FROM base:latest\nRUN dd if=/dev/zero of=/dev/null bs=900M count=1\n' >/run/hungry/Dockerfile
  output=$(swarmctl build /run/hungry 2>&1) && fail "the build succeeded"
  grep 'ran out of memory' <<<"$output" || fail "the build's error: $output"
  still_writes
}

step_small_layer() {
  once layer 'cat /dev/zero >/file'
  becomes 300 "the writer is killed" filled-disk reason layer
  remove layer
  still_writes
}

is_at_limit() { grep -qs '^max [1-9]' /sys/fs/cgroup/swarmd/*/pids.events && echo yes; }
step_small_forks() {
  once forks 'bomb() { bomb & bomb & exec sleep 999; }; bomb 2>/dev/null'
  becomes 400 "the bomb reaches its limit" yes is_at_limit
  still_writes
  swarmctl doctor | grep 'refused a process' || true
  remove forks
}

step_small_busy() {
  once flood 'yes "a line of a service that logs without end"'
  # shellcheck disable=SC2016
  once hog 'for n in $(seq 16); do while :; do :; done & done; while :; do dd if=/dev/zero of=/file bs=1M count=8 conv=fsync; done'
  step_small_deploy 20
  remove flood
  remove hog
}

step_small_verdict() {
  still_writes
  is "the database's tasks" 1 "$(swarmctl service ps --quiet notes_database | wc -l)"
  ! swarmctl service logs notes_database 2>&1 | grep -E 'terminated by signal|PANIC' || fail "PostgreSQL lost a process"
  ! journalctl -u swarmd -o cat | grep -E 'event=node.down' || fail "the node was marked down"
  swarmctl explain server || true
  echo "none of $(writes ^INSERT) writes failed"
}
