#!/usr/bin/env bash
# Plain `docker build` and `docker compose up --build` on one node, with conda-forge's clients and with Debian 13's.
# The node also serves its API with TLS on port 2376.
# shellcheck source=Tests/ClusterTests/Scenarios/lib/parts.sh
source "$(dirname "$0")/lib/parts.sh"
# shellcheck source=Scripts/lib.d/debian13.sh
source "$root/Scripts/lib.d/debian13.sh"
has_program micromamba "builds through buildx" || exit 0
declare -A client_folders=()
for clients in conda debian13; do client_folders[$clients]=$("${clients}_clients"); done

ca=$scenario_dir/ca registry=198.18.0.200:5000
# certificate NAME [FLAGS...]: writes it to the folder of that name, as DOCKER_CERT_PATH needs it.
certificate() {
  mkdir "$scenario_dir/$1"
  ln -s "$ca/cert.pem" "$scenario_dir/$1/ca.pem"
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj "/CN=$1" \
    -out "$scenario_dir/$1/cert.pem" -keyout "$scenario_dir/$1/key.pem" "${@:2}" 2>/dev/null
}
certificate ca
signed=(-CA "$ca/cert.pem" -CAkey "$ca/key.pem" -addext subjectAltName=IP:198.18.0.11)
certificate server "${signed[@]}"
export DAEMON_ARGS="--insecure-registry $registry --host tcp://198.18.0.11:2376 --tls --tlscacert $ca/cert.pem \
  --tlscert $scenario_dir/server/cert.pem --tlskey $scenario_dir/server/key.pem"
export DOCKER_HOST=unix://$CLUSTER_DIR/n1/swarmd.sock
unset DOCKER_BUILDKIT DOCKER_CONTEXT "${!BUILDX_@}" "${!BUILDKIT_@}" "${!COMPOSE_@}"

# docker ARGS...: the client runs outside the cluster, and finds the node through its environment.
docker() { cluster client timeout 120 docker "$@"; }
# over_tls NAME CMD...: CMD's client connects with a certificate for that name.
over_tls() {
  [ -d "$scenario_dir/$1" ] || certificate "$1" "${signed[@]}"
  DOCKER_HOST=tcp://198.18.0.11:2376 DOCKER_TLS_VERIFY=1 DOCKER_CERT_PATH=$scenario_dir/$1 "${@:2}"
}
# with_clients NAME CHECK: calls CHECK in an empty folder, with those clients and without logins.
with_clients() (
  clients=$1
  echo "-- $2, $clients (at $SECONDS s)"
  cd "$(mktemp -d "$CLUSTER_DIR/$2-XXXXXX")"
  export PATH=${client_folders[$clients]}/bin:$PATH DOCKER_CONFIG=$PWD/config
  mkdir config
  ln -s "${client_folders[$clients]}/cli-plugins" config
  "$2"
)
with_each() { with_clients conda "$1"; with_clients debian13 "$1"; }

# succeeds ARGS...: the client must succeed. Both of its streams are in the file `output`.
succeeds() { docker "$@" >output 2>&1 || fail "docker $*: $(tail -25 output)"; }
says() { finds -E -e "$1" output || fail "no '$1' in: $(tail -25 output)"; }
inside() { ctl run --rm --pull never --network none "$@"; }
image_id() { ctl image inspect --format '{{.Id}}' "$1"; }
has_image() { image_id "$1" &>/dev/null; }
# project FOLDER LINE...: a folder with a Dockerfile that starts from busybox.
project() { mkdir -p "$1"; printf '%s\n' 'FROM busybox:latest' "${@:2}" >"$1/Dockerfile"; }

start_managers() { cluster up 1 >/dev/null; }
run_parts buildx.d 1 true
