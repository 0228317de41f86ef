# The examples of health.md.
# shellcheck shell=bash
run_examples health.md
ctl service rollback --detach web >/dev/null

echo "-- a route that will not work"
# The review of routes needs the edge's service, but no running Traefik.
ctl edge enable --detach --no-resolve-image --image busybox:latest --acme-directory none >/dev/null
ctl service update --detach --label-add traefik.enable=true \
  --label-add "traefik.http.routers.shop.rule=Host(\`shop.example.com\`)" \
  --label-add traefik.http.services.shop.loadbalancer.server.port=5000 web 2>&1 |
  finds 'has a route that will not work: it is on no network of the edge' || fail "no warning of the route"
# A swarm keeps the settings of a disabled edge.
cluster down >/dev/null
start_managers
