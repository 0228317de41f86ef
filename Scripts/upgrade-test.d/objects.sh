# The objects that must survive an upgrade: how to create them, and how to compare them afterwards.
# Source it after Tests/ClusterTests/Scenarios/common.sh.
objects_dir=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# The feature level of each release, and of this tree.
# shellcheck disable=SC2034
declare -A release_levels=([0.1]=1 [0.2]=5 [0.3]=11 [0.4]=16 [0.5]=17)
# shellcheck disable=SC2034
tree_level=18

# create_objects NODES: one of every kind of object, in a cluster of NODES nodes.
create_objects() {
  local service=(service create --detach --quiet --no-resolve-image --stop-grace-period 1s) release
  ctl node update --label-add rack=a1 node1
  ctl network create --driver overlay --attachable --label tier=back app
  ctl network create --driver overlay --internal --subnet 10.77.0.0/24 private
  printf 'throw-away password' | ctl secret create password -
  printf 'colour=blue' | ctl config create settings -
  ctl volume create --label kept=yes notes
  ctl "${service[@]}" --name web --mode global --network app --publish 8080:80 \
    --publish mode=host,published=8082,target=80 --health-cmd true --health-interval 1s \
    busybox:latest sh -c 'echo web started; exec httpd -f -p 80 -h /www'
  ctl "${service[@]}" --name store --network app --network private --constraint node.hostname==node1 \
    --secret password --config settings --mount type=volume,source=data,target=/data --env 'GREETING=grüß dich' \
    busybox:latest sh -c 'echo row >>/data/rows; echo store started; exec sleep 1000000'
  ctl service update --detach --label-add updated=yes store
  for release in 1 2; do
    RELEASE=$release ctl stack deploy -c "$objects_dir/stack.yml" --resolve-image never --wait --timeout 120s shop
  done
  ctl run --detach --name single --publish 8083:80 --volume notes:/notes busybox:latest \
    sh -c 'echo note >>/notes/text; echo single started; exec httpd -f -p 80 -h /www'
  eventually 60 "web to run on every node" runs web "$1"
  eventually 60 "store to run" runs store 1
}

# api NODE PATH
api() { curl -fsS -m 30 --unix-socket "$CLUSTER_DIR/n$1/swarmd.sock" "http://localhost$2"; }

# describe_objects NODE: the swarm's objects as that manager reports them, and node 1's volumes, as one JSON document.
# It leaves out what a restart changes.
describe_objects() {
  local kind
  {
    for kind in services secrets configs; do api "$1" "/$kind" | jq "{$kind: INDEX(.ID)}"; done
    api "$1" /networks | jq '{networks: map(select(.Scope == "swarm") | del(.Containers, .Peers)) | INDEX(.Id)}'
    api "$1" /nodes | jq '{nodes: map({ID, CreatedAt, Spec}) | INDEX(.ID)}'
    api "$1" /swarm | jq '{swarm: del(.Version, .UpdatedAt)}'
    api 1 /volumes | jq '{volumes: .Volumes | map({Name, Driver, Labels}) | INDEX(.Name)}'
    cluster ctl "$1" stack history -q shop | jq -s '{revisions: .}'
  } | jq -sS add
}

# changed_values BEFORE AFTER: the values of the JSON file BEFORE that AFTER lacks or has changed. New fields may appear.
changed_values() {
  jq -nr --slurpfile before "$1" --slurpfile after "$2" '
    $before[0] | tostream | select(length == 2) as [$path, $old] | ($after[0] | getpath($path)) as $new
    | select($new != $old) | "\($path | map(tostring) | join(".")): \($old | tojson) became \($new | tojson)"'
}

# in_service NODE SERVICE COMMAND...: runs COMMAND in the service's running container on that node.
in_service() {
  cluster ctl "$1" exec "$(cluster ctl "$1" ps --quiet --filter "name=^$2\." | sed -n 1p)" "${@:3}"
}
# serves URL TEXT: a client outside the cluster gets TEXT from URL.
serves() { [ "$(cluster client curl -fsS -m 10 "$1")" = "$2" ]; }
