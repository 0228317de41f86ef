# The steps of `vm-test --mesh`, sourced by `step`. Each engine has two nodes, and its tasks are on the first.
# qemu advances the guest's clock by 1 ns for each instruction, so the time of a CPU that never idles counts them.
mesh=/run/mesh
declare -A mesh_requests=([new]=500 [kept]=1000)
mesh_paths=(host local remote vip)
# Two paths to one port would collide in conntrack.
declare -A mesh_ports=([host]=8100 [local]=8101 [remote]=8102 [vip]=8103)

docker_path() { echo "$(</mnt/host/docker.path):$PATH"; }
# bed ARGUMENT...: Scripts/cluster for $engine.
bed() {
  local script=cluster path=$PATH
  [ "$engine" = swarmd ] || script=trials.d/docker-cluster path=$(docker_path)
  PATH=$path SWARM_BIN=/usr/bin CLUSTER_NAME=$engine CLUSTER_DIR=/tmp/$engine "/mnt/host/Scripts/$script" "$@"
}
bed_manager() { bed ctl 1 "$@"; }
# start_nginx NAME NAMESPACE PORT...
start_nginx() {
  cat >"$mesh/$1.conf" <<END
master_process off; daemon off; pid $mesh/$1.pid;
events {}
http { access_log off; server { $(printf 'listen %s; ' "${@:3}") return 200 ok; } }
END
  systemd-run --quiet --unit "nginx-$1" nsenter --net="$2" nginx -e stderr -c "$mesh/$1.conf"
}
# add_path PATH NAMESPACE ADDRESS: records where the client runs and connects, and waits for an answer.
add_path() {
  echo "$2 $3:${mesh_ports[$1]}" >"$mesh/$engine-$1"
  nsenter --net="$2" sysctl -q net.ipv4.ip_local_port_range='10240 65535'
  becomes 60 "the path '$1' of $engine" ok answers "$2" "$3:${mesh_ports[$1]}"
}
# The connections that IPVS has balanced in all of Docker's namespaces.
ipvs_connections() {
  local node namespace count total=0
  for node in 1 2; do
    for namespace in "/proc/$(<"/tmp/docker/n$node/holder.pid")"/root/run/docker/netns/{ingress_sbox,lb_*}; do
      [ -e "$namespace" ] || continue
      # The totals lag by up to 2 s, but the row of the only CPU is current.
      count=$(nsenter --net="$namespace" cat /proc/net/ip_vs_stats_percpu | awk 'NR == 3 { print $2 }')
      total=$((total + 16#$count))
    done
  done
  echo $total
}
idle_nanoseconds() { awk '/(idle|iowait)_sleeptime/ { sum += $(NF - 1) } END { printf "%.0f", sum }' /proc/timer_list; }
# measure PATH new|kept REQUESTS: prints the instructions for one request through $engine.
# It prints nothing if the CPU idled for more than 0.5% of the time.
measure() {
  local namespace target report idle balanced options=() connections=$3
  read -r namespace target <"$mesh/$engine-$1"
  [ "$2" = new ] || options=(-k) connections=16
  balanced=$(ipvs_connections)
  idle=$(idle_nanoseconds)
  report=$(nsenter --net="$namespace" ab -q -c 16 -n "$3" "${options[@]}" "http://$target/")
  idle=$(($(idle_nanoseconds) - idle))
  balanced=$(($(ipvs_connections) - balanced))
  field() { [[ ! $report =~ $1:\ +([0-9.]+) ]] || echo "${BASH_REMATCH[1]}"; }
  {
    is "$engine $*: complete requests" "$3" "$(field 'Complete requests')"
    is "$engine $*: failed requests" 0 "$(field 'Failed requests')"
    is "$engine $*: error responses" '' "$(field 'Non-2xx responses')"
    is "$engine $*: the response's length" 2 "$(field 'Document Length')"
    [ "$2" = new ] || is "$engine $*: requests on kept connections" "$3" "$(field 'Keep-Alive requests')"
    if [[ $engine = docker && $1 != host ]]; then
      [ "$balanced" -ge "$connections" ] || fail "$engine $*: IPVS balanced $balanced of $connections connections"
    else
      is "$engine $*: connections through IPVS" 0 "$balanced"
    fi
  } >&2
  awk -v rate="$(field 'Requests per second')" -v idle=$((idle / $3)) \
    'BEGIN { cost = 1e9 / rate; if (idle <= cost / 200) printf "%.0f\n", cost }'
}

step_mesh_install() {
  systemctl is-system-running --wait >/dev/null || true
  systemctl stop docker.socket docker containerd
  dpkg-deb --fsys-tarfile /mnt/host/swarmd.deb | tar -x --keep-directory-symlink -C /
  cp -r /mnt/host/mesh/. /usr/local
  tar -xf /mnt/host/docker.tar -C /
  ldconfig
  mkdir -p $mesh /var/lib/nginx
  uname -rv
  swarmd --version
  PATH=$(docker_path) dockerd --version
  nginx -v
}

step_mesh_cluster() {
  local engine=$1 asker vip node
  bed up 2 >/dev/null
  # The LAN stands for a switch, so it should cost as little as possible.
  nsenter --net="/run/netns/$engine-lan" sh -ec 'nft flush ruleset; sysctl -q net.bridge.bridge-nf-call-iptables=0'
  bed_manager network create --driver overlay bench >/dev/null
  create() {
    bed_manager service create --quiet --no-resolve-image --network bench --constraint node.role==manager --name "$@" \
      busybox:latest sleep 1000000 >/dev/null
  }
  # swarmd warns that the task does not listen. nginx enters its namespace afterwards.
  create web --publish "${mesh_ports[local]}:${mesh_ports[local]}" --publish "${mesh_ports[remote]}:${mesh_ports[remote]}"
  create asker
  start_nginx "$engine-task" "$(task_namespace bed_manager web)" "${mesh_ports[@]}"
  start_nginx "$engine-host" "/run/netns/$engine-node1" "${mesh_ports[host]}"
  asker=$(task_namespace bed_manager asker)
  vip=$(nsenter --net="$asker" busybox nslookup -type=a web. 127.0.0.11 | awk '$1 == "Address:" { a = $2 } END { print a }')
  add_path host "/run/netns/$engine-client" 198.18.0.11
  add_path local "/run/netns/$engine-client" 198.18.0.11
  add_path remote "/run/netns/$engine-client" 198.18.0.12
  add_path vip "$asker" "$vip"
  # The kernel forwards without the daemons, whose own work must not count.
  for node in 1 2; do echo 1 >"/sys/fs/cgroup/$engine-$node/cgroup.freeze"; done
  for node in 1 2; do becomes 30 "node $node" "frozen 1" grep frozen "/sys/fs/cgroup/$engine-$node/cgroup.events"; done
}

step_mesh_round() {
  local path kind engine engines=(swarmd docker)
  local -A cost
  shopt -s inherit_errexit
  (($1 % 2)) || engines=(docker swarmd)
  # A measurement should not wait for the disk or the shared directory.
  cd / || return
  ab -V >/dev/null
  sync
  for path in "${mesh_paths[@]}"; do
    for kind in new kept; do
      for engine in "${engines[@]}"; do
        for _ in 1 2 3; do
          cost[$engine]=$(measure "$path" $kind "${mesh_requests[$kind]}")
          [ -z "${cost[$engine]}" ] || continue 2
          echo "$engine $path $kind: discarded, because the CPU idled"
        done
        fail "$engine $path $kind: the CPU idled in three measurements"
      done
      echo "$path $kind ${cost[swarmd]} ${cost[docker]}" | tee -a $mesh/samples
    done
  done
}

step_mesh_report() {
  local path kind ratios format='%-7s %-11s %8s %8s %6s  %s\n'
  sorted() { awk "/^$path $kind / { printf $1 }" $mesh/samples | sort -n; }
  median() { awk '{ values[NR] = $1 } END { print values[int((NR + 1) / 2)] }'; }
  echo "Emulated instructions for a request, with the client's and the server's. No request failed."
  # shellcheck disable=SC2016,SC2059 # awk expands the fields, and the rows share a format
  {
    printf "$format" path connections swarmd Docker ratio "ratios of the rounds"
    for path in "${mesh_paths[@]}"; do
      for kind in new kept; do
        ratios=$(sorted '"%.3f\n", $3 / $4')
        printf "$format" "$path" $kind "$(sorted '"%d\n", $3' | median)" "$(sorted '"%d\n", $4' | median)" \
          "$(median <<<"$ratios")" "${ratios//$'\n'/ }"
      done
    done
  }
}
