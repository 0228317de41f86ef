# The steps of `vm-test --wireguard`, sourced by `step` after mesh.sh, whose way of counting instructions they share.
# A task on the second node calls one on the first, over a private link or over a public one.
wireguard_links=(private kernel userspace)
wireguard_mebibytes=8

bed_worker() { bed ctl 2 "$@"; }

step_wireguard_install() {
  systemctl is-system-running --wait >/dev/null || true
  systemctl stop docker.socket docker containerd
  dpkg-deb --fsys-tarfile /mnt/host/swarmd.deb | tar -x --keep-directory-symlink -C /
  cp -r /mnt/host/mesh/. /usr/local
  install -m 755 /mnt/host/wireguard-go /usr/local/bin
  ldconfig
  mkdir -p "${mesh:?}" /var/lib/nginx
  head -c ${wireguard_mebibytes}M /dev/urandom >"$mesh/large"
  printf ok >"$mesh/small"
  uname -rv
}

# step_wireguard_link private|kernel|userspace: forms a swarm on that link, and measures three rounds.
step_wireguard_link() {
  local engine=swarmd link=$1 prefix=203.0.113.1 node server client address large small
  export SWARMD_GOSSIP_PROFILE=wan DAEMON_ARGS="--wireguard ${link/private/auto}"
  bed up 2 >/dev/null
  nsenter --net="/run/netns/$engine-lan" sh -ec 'nft flush ruleset; sysctl -q net.bridge.bridge-nf-call-iptables=0'
  if [ "$link" != private ]; then
    for node in 2 1; do
      bed ctl $node swarm leave --force >/dev/null
      bed run $node ip address add "$prefix$node/24" dev eth0
    done
    bed_manager swarm init --advertise-addr ${prefix}1 >/dev/null
    bed ctl 2 swarm join --advertise-addr ${prefix}2 --token "$(bed_manager swarm join-token -q worker)" ${prefix}1
  fi
  bed_manager network create --driver overlay bench >/dev/null
  bed_manager service create --quiet --no-resolve-image --network bench --mode global --name app busybox:latest \
    sleep 1000000 >/dev/null
  server=$(task_namespace bed_manager app) client=$(task_namespace bed_worker app)
  address=$(bed_manager container inspect --format '{{.NetworkSettings.Networks.bench.IPAddress}}' \
    "$(bed_manager ps -q --filter name=app)")
  echo "master_process off; daemon off; pid $mesh/nginx.pid; events {}
    http { access_log off; sendfile on; server { listen 80; root $mesh; } }" >"$mesh/nginx.conf"
  systemd-run --quiet --unit "nginx-$link" nsenter --net="$server" nginx -e stderr -c "$mesh/nginx.conf"
  becomes 60 "a request over the link" ok answers "$client" "$address/small"
  [ "$link" = private ] ||
    is "the implementations" "$link" "$(bed_manager network keys --format '{{range .Nodes}}{{println .Implementation}}{{end}}' | sort -u | xargs)"
  # wireguard-go shares the nodes' cgroups, so only the daemons are stopped.
  for node in 1 2; do bed stop $node STOP; done
  # cost FILE REQUESTS CONNECTIONS: the instructions for one request, without the time that the CPU idled.
  cost() {
    local idle report
    idle=$(idle_nanoseconds)
    report=$(nsenter --net="$client" ab -q -k -c "$3" -n "$2" "http://$address/$1")
    idle=$(($(idle_nanoseconds) - idle))
    [[ $report =~ Failed\ requests:\ +0 && $report != *Non-2xx* ]] || fail "requests failed: $report"
    awk -v idle="$idle" -v count="$2" '/^Time taken/ { printf "%.0f", ($5 * 1e9 - idle) / count }' <<<"$report"
  }
  for _ in 1 2 3; do
    large=$(cost large 4 4)
    small=$(cost small 1000 16)
    awk -v size=$((wireguard_mebibytes << 20)) "BEGIN { printf \"$link %.1f $small\n\", $large / size }" |
      tee -a "$mesh/samples"
  done
  systemctl stop "nginx-$link"
  bed down >/dev/null
}

step_wireguard_report() {
  local link column
  echo "Emulated instructions of both nodes, with the client's and the server's: for a byte, and for a small request."
  for link in "${wireguard_links[@]}"; do
    printf '%-10s' "$link"
    for column in 2 3; do printf ' %9s' "$(grep "^$link " "$mesh/samples" | cut -d ' ' -f $column | sort -n | sed -n 2p)"; done
    echo
  done
}
