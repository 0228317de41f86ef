# What the tutorial and the edge's part share: an ACME server on the outside client, and a copy of Compose/ that uses it.
# shellcheck shell=bash disable=SC2154  # common.sh sets $root
helpers=$root/Tests/ClusterTests/Scenarios/delivery.d/edge
work=$(mktemp -d "$CLUSTER_DIR/edge-XXXXXX")
servers=()
trap '[ $? = 0 ] || show_edge_logs; signal_own KILL "${servers[@]}"' EXIT
show_edge_logs() {
  local service
  for service in $(ctl service ls --format '{{.Name}}' | grep ^edge); do
    ctl service ps --no-trunc "$service"
    timeout 10 "$root/Scripts/cluster" ctl 1 service logs "$service" 2>&1 | grep -v ' HTTP/' | tail -20
  done || true
  ctl edge ls | head -20 || true
  tail -n 8 "$work"/*.log || true
}

# serve NAME CMD...: runs CMD on the outside client until the part ends, with its output in $work/NAME.log.
serve() {
  "$root/Scripts/cluster" client "${@:2}" </dev/null >"$work/$1.log" 2>&1 &
  servers+=($!)
  disown $!
}
# import_image NAME DIRECTORY CHANGE: busybox with the directory's files, on all nodes.
import_image() {
  local node
  cp "$CLUSTER_DIR/busybox.tar" "$work/image.tar"
  tar -C "$2" -rf "$work/image.tar" .
  for node in $(seq "$node_count"); do
    cluster ctl "$node" image import -c 'ENV PATH=/bin' -c "$3" - "$1" <"$work/image.tar" >/dev/null
  done
}
# start_load HOST...: sends HTTPS requests until stop_load, which prints each distinct result on a line.
start_load() {
  rm -f "$work"/load.*
  serve load python3 -B "$helpers/load.py" "$work" "$@"
  eventually 30 "the load begins" test -e "$work/load.started"
}
stop_load() {
  touch "$work/load.stop"
  eventually 30 "the load ends" test -s "$work/load.json"
  echo "requests: $(cat "$work/load.json")" >&2
  jq -r 'keys[]' "$work/load.json"
}

# Every name resolves to node 1 for pebble, which validates challenges for real.
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=pebble \
  -addext subjectAltName=IP:198.18.0.200 -keyout "$work/pebble.key" -out "$work/pebble.pem" 2>/dev/null
jq -n --arg work "$work" '{pebble: {listenAddress: "198.18.0.200:14000", managementListenAddress: "198.18.0.200:15000",
  certificate: "\($work)/pebble.pem", privateKey: "\($work)/pebble.key", httpPort: 80, tlsPort: 443}}' >"$work/pebble.json"
serve dns pebble-challtestsrv -dns01 :8053 -management :8055 -http01 '' -https01 '' -tlsalpn01 '' \
  -defaultIPv4 198.18.0.11 -defaultIPv6 ''
serve pebble env PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 PEBBLE_AUTHZREUSE=0 \
  pebble -config "$work/pebble.json" -dnsserver 127.0.0.1:8053
export ACME_DIRECTORY=https://198.18.0.200:14000/dir
# orders: how many certificates pebble has issued.
orders() { grep -c 'Issued certificate' "$work/pebble.log" || true; }

# Importing Traefik's 260 MB on each node would take most of the time. So the image has only its loader and the trust in
# pebble, and the service binds the program. The image's registry is a closed port on the node's loopback.
registry=127.0.0.1:9
export EDGE_IMAGE=$registry/traefik:test
mkdir -p "$work/traefik/etc/ssl/certs" "$work/Compose"
cp "$work/pebble.pem" "$work/traefik/etc/ssl/certs/ca-certificates.crt"
traefik=$(conda_program traefik)
{ ldd "$traefik"; ldd /bin/sh; } | grep -o '/[^ ]*' | sort -u | xargs cp --parents -t "$work/traefik"
import_image "$EDGE_IMAGE" "$work/traefik" 'ENTRYPOINT ["/traefik"]'
cp -r "$root/Compose/edge" "$root/Compose/hello" "$work/Compose"
sed -i "s|^    volumes:\$|&\n      - $traefik:/traefik:ro|" "$work/Compose/edge/stack.yml"

eventually 30 "pebble's root certificate" \
  cluster client curl -fsS -m 5 --cacert "$work/pebble.pem" -o "$work/root.pem" https://198.18.0.200:15000/roots/0
# curl trusts only that root, and connects to node 1 for every name.
export CURL_HOME=$work
printf 'cacert = %s\nconnect-to = "::198.18.0.11:"\nmax-time = 10\n' "$work/root.pem" >"$work/.curlrc"
PATH=$(realpath "$SWARM_BIN"):$PATH
unset SWARM_HOST
# The manual's commands run as they are written, and this adds what the test bed needs.
export EDGE_FLAGS="--quiet --no-resolve-image --acme-cacert $work/pebble.pem --mount type=bind,src=$traefik,dst=/traefik,ro"
# shellcheck disable=SC2086
swarmctl() { if [ "$1 ${2:-}" = "edge enable" ]; then command swarmctl "$@" $EDGE_FLAGS; else command swarmctl "$@"; fi; }
export -f swarmctl
enable_edge() { DOCKER_HOST=$(cluster sock 1) swarmctl edge enable "$@" >/dev/null; }
