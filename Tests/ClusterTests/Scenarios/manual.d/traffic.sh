# The examples of traffic.md, with real Traefik, an ACME test server and a second swarm.
# shellcheck shell=bash disable=SC2154  # common.sh sets $root
has_program micromamba "the examples of traffic.md" || exit 0
await_certificate() { eventually 60 "the shop's certificate" cluster client curl -fsS https://shop.example.com/; }
start_west() {
  cluster add 4
  cluster ctl 4 swarm init --advertise-addr 198.18.0.14
} >/dev/null

# The outside servers end with this subshell.
(
  # shellcheck source=Tests/ClusterTests/Scenarios/delivery.d/edge/setup.sh
  source "$root/Tests/ClusterTests/Scenarios/delivery.d/edge/setup.sh"
  mkdir "$work/billing"
  echo "the billing server" >"$work/billing/index.html"
  serve billing busybox httpd -f -p 8000 -h "$work/billing"
  run_examples traffic.md
)
cluster down >/dev/null
start_managers
