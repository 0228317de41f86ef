# shellcheck shell=bash disable=SC2154
# The examples of tunnels.md with Debian 13's programs, and the loss of the node with the endpoint, task and build.
# shellcheck source=Scripts/trials.d/tunnel.sh
source "$root/Scripts/trials.d/tunnel.sh"
# The nodes reach no mirror. So buildah runs the Dockerfile, and the node builds it again on the result, without apt.
"$root/Scripts/trials.d/debian-image" "$root/Compose/tunnel/Dockerfile" tunnel "$(cluster sock 1)"
printf 'FROM tunnel\nRUN ln -sf true /usr/bin/apt-get && rm /usr/local/bin/tunnel\n' |
  ctl build -q -t debian:13 -f - "$root/Compose/tunnel" >/dev/null
"$root/Scripts/trials.d/database-image" "$(cluster sock 3)"
succeeds network create --driver overlay office
succeeds service create --name db --network office --constraint node.hostname==node3 --no-resolve-image \
  --env POSTGRES_HOST_AUTH_METHOD=trust postgres:debian
start_laptop
stand_in "sudo wg-quick" "$laptop wg-quick"
stand_in "sudo install" "$laptop install"
stand_in "psql -h" "$laptop psql -h"
run_examples tunnels.md

file=$CLUSTER_DIR/vm.conf
succeeds service update --detach --allow-from vm:5432 db
for node in node2 node3; do availability pause $node; done
ctl tunnel add --network office --allow-from db vm >"$file"
for node in node2 node3; do availability active $node; done
"$laptop" wg-quick up "$file" &>/dev/null
query() { RES_OPTIONS='timeout:1 attempts:1' "$laptop" timeout 2 psql -h db -U postgres -c 'select 1'; }
eventually 10 "PostgreSQL" query
digest=$(task vm '.Spec.ContainerSpec.Image | split("@")[1]')
has_copy() { for node in 2 3; do cluster ctl $node image ls --digests; done | finds "$digest"; }
eventually 30 "the image's second copy" has_copy
serve_in_background client busybox httpd -f -p 8000 -h "$root/Compose/tunnel"
cluster kill 1 >/dev/null
lost_at=$SECONDS
# The machine is idle, so only the loop in its file can bring the tunnel back.
eventually 40 "the machine" cluster ctl 3 service exec db timeout 2 wget -qO- http://vm:8000/Dockerfile
echo "the tunnel is back after $((SECONDS - lost_at)) s"
eventually 10 "PostgreSQL after the loss" query
stop_servers
cluster down >/dev/null
start_managers
