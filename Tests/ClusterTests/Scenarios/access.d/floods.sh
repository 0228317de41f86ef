# Containers and callers that send without reading, or read slowly, cost only themselves. Sourced by access.sh.
# shellcheck shell=bash disable=SC2016,SC2154  # The containers expand their own variables, and common.sh sets `root`
floods() { timeout 200 python3 -B "$root/Tests/ClusterTests/Scenarios/access.d/floods.py" "$CLUSTER_DIR/n1" "$@"; }
on_node() { create "$2" --constraint "node.hostname==node$1" --label com.docker.stack.namespace=flood "${@:3}"; }
container_of() { cluster ctl "$1" ps --quiet --filter "name=$2"; }
process_of() { ctl inspect --format '{{.State.Pid}}' "$(container_of 1 "$1")"; }

ctl network create --driver overlay flood >/dev/null
on_node 1 flood_client --network flood busybox:latest sleep 999
on_node 1 flood_neighbour --network flood busybox:latest sleep 999
on_node 1 flood_line busybox:latest sh -c 'head -c 8000000 /dev/zero | tr "\0" x; sleep 999'
on_node 4 flood_chatty busybox:latest \
  sh -c 'yes "$(printf %0199d 0)" | head -n 2500 >/tmp/lines; while cat /tmp/lines; do sleep 0.2; done'
for service in client neighbour line chatty; do eventually 60 "flood_$service runs" runs "flood_$service" 1; done
viewer=$(ctl token create -q --role viewer --stack flood flood-viewer)
deployer=$(ctl token create -q --role deployer --stack flood flood-deployer)

echo "-- logs that grow faster than they are read"
slowly() { { sleep 3; head -n 4000; } | wc -l; }
has_lines() { [ "$(ctl service logs --raw --tail 2000 flood_chatty | wc -l)" = 2000 ]; }
eventually 20 "the first lines" has_lines
is "service logs" 2000 "$(ctl service logs --raw --tail 2000 flood_chatty | slowly)"
is "a search" 2000 "$(ctl service logs --raw --grep 000 --tail 2000 flood_chatty | slowly)"
is "container logs" 2000 "$(cluster ctl 4 logs --tail 2000 "$(container_of 4 flood_chatty)" | slowly)"
ctl service rm flood_chatty >/dev/null

floods dns "$(process_of flood_client)" "$(process_of flood_neighbour)" || fail "DNS over TCP"
floods builds "$viewer" "$deployer" || fail "unfinished builds"
floods followers "$deployer" || fail "followers of an endless line"
floods heads || fail "large URLs"

ctl service rm flood_client flood_neighbour flood_line flood_url >/dev/null
ctl token rm flood-viewer flood-deployer >/dev/null
