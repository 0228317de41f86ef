# Images without a registry: loaded tags, built digests, second copies, and a corrupt layer.
work=$CLUSTER_DIR/images
mkdir -p "$work/root"
tar -C "$work/root" -xf "$CLUSTER_DIR/busybox.tar"

# make_image NAME TEXT [FLAGS...]: on node 1, an image of one layer that no other node has, with TEXT in /version.
make_image() {
  echo "$2" >"$work/root/version"
  tar -C "$work/root" -c . | ctl image import -c 'ENV PATH=/bin' -c 'LABEL part=images' "${@:3}" - "$1" >/dev/null
}
metric() { cluster run "$1" curl -s http://127.0.0.1:9323/metrics | awk -v name="$2" '$1 == name { n = $2 } END { printf "%d", n }'; }
# version NODE SERVICE: /version in the service's container on the node.
version() { cluster docker "$1" exec "$(cluster docker "$1" ps -q --filter "name=$2")" cat /version; }
runs_everywhere() { [ "$(version 1 "$1") $(version 2 "$1") $(version 3 "$1")" = "$2 $2 $2" ]; }
has_image() { cluster ctl "$1" image inspect "$2" >/dev/null 2>&1; }
has_error() { ctl service ps --no-trunc --format '{{.Error}}' "$1" | finds -E "$2"; }
has_no_container() { [ -z "$(for node in 1 2 3; do cluster docker $node ps -aq --filter "name=$1"; done)" ]; }
prune() { cluster docker "$1" image prune --all --force --filter label=part=images >/dev/null; }
received=swarmd_image_received_bytes_total

image_of() { ctl service inspect --format '{{.Spec.TaskTemplate.ContainerSpec.Image}}' "$1"; }

# Each client pins the tag that was last made on any manager.
cat >"$work/made.yml" <<'END'
services:
  app:
    {image: "made:1", command: sleep 1000, stop_signal: KILL, deploy: {mode: global, update_config: {parallelism: 0}}}
END
make_image made:1 one
cluster docker 2 stack deploy --detach -c "$work/made.yml" made >/dev/null
one=$(image_of made_app)
[[ $one == made:1@sha256:* ]] || fail "the imported image is not pinned: $one"
eventually 60 "the imported image runs on all nodes" runs_everywhere made_app one
make_image made:1 two
cluster ctl 3 stack deploy -c "$work/made.yml" made >/dev/null
eventually 60 "the new image runs on all nodes" runs_everywhere made_app two
ctl stack plan -c "$work/made.yml" made >/dev/null 2>&1 || fail "an unchanged image has a plan"
ctl service rollback --detach made_app >/dev/null
eventually 60 "the earlier image runs again" runs_everywhere made_app one
eventually 30 "a forced update" ctl service update --detach --force made_app
is "the image after a rollback and a forced update" "$one" "$(image_of made_app)"
make_image made:1 three
eventually 30 "a forced update" docker service update --detach --force made_app
eventually 60 "a forced update takes the image that was loaded since" runs_everywhere made_app three
ctl stack rm made >/dev/null

# A tag that only one manager has, in a service that is not pinned.
make_image loaded:1 first
docker service create --detach --no-resolve-image --name loaded --mode global --stop-signal KILL --update-parallelism 0 \
  loaded:1 sleep 1000 >/dev/null 2>&1
eventually 60 "the loaded image runs on all nodes" runs_everywhere loaded first
is "the image without a lookup" loaded:1 "$(image_of loaded)"
before=$(metric 3 $received)
[ "$before" -gt 500000 ] || fail "node 3 received only $before bytes"

# The tag moves to an image with one more layer, and only that layer travels.
docker run --name layer loaded:1 sh -c 'echo two >/version'
docker commit layer loaded:1 >/dev/null
docker rm layer >/dev/null
docker service update --detach --force loaded >/dev/null
eventually 60 "the moved tag runs on all nodes" runs_everywhere loaded two
added=$(($(metric 3 $received) - before))
((added > 0 && added < 50000)) || fail "node 3 received $added bytes for one small layer"

# A removed tag no longer resolves, although the other nodes have copies.
ctl service rm loaded >/dev/null
eventually 60 "the containers are removed" has_no_container loaded
docker image rm loaded:1 >/dev/null
has_image 3 loaded:1 || fail "node 3 has no copy of the tag"
create removed --constraint node.hostname==node3 --restart-condition none loaded:1 sleep 1000
eventually 60 "the task is rejected" has_error removed 'No such image: loaded:1.*build or load it on a manager'
ctl service rm removed >/dev/null

# Build secrets arrive byte for byte, and one that only a build uses is not stored in the swarm.
mkdir -p "$work/app"
printf 'a\0\377\r\n' >"$work/key"
printf '%s\n' 'FROM busybox:latest' 'LABEL part=images' \
  'RUN --mount=type=secret,id=key,required cat /run/secrets/key | md5sum >/sum' >"$work/app/Dockerfile"
cat >"$work/stack.yml" <<'END'
services:
  app: {build: {context: app, secrets: [key], labels: [version=$VERSION]}, deploy: {replicas: 0}}
secrets: {key: {file: key}}
END
app_image() { ctl service inspect --format '{{.Spec.TaskTemplate.ContainerSpec.Image}}' gone_app; }
VERSION=1 ctl stack deploy -q --build -c "$work/stack.yml" gone >/dev/null
first=$(app_image)
is "the secret's checksum" "$(md5sum <"$work/key")" "$(ctl run --rm --network none "$first" cat /sum)"
is "the stack's secrets" "" "$(ctl secret ls -q --filter name=gone_)"

# A rollback to an image that is gone changes nothing.
VERSION=2 ctl stack deploy -q --build -c "$work/stack.yml" gone >/dev/null
second=$(app_image)
is_refused() {
  for node in 1 2 3; do cluster ctl $node image rm --force "$first" >/dev/null 2>&1 || true; done
  { ctl stack rollback --dry-run gone 2>&1 || true; } | finds 'gone_app@sha256:.* is gone'
}
# A second copy may still be on its way.
eventually 30 "the first image is gone" is_refused
refused 'is gone' ctl stack rollback gone
refused 'is gone' ctl service rollback --detach gone_app
is "the image after refused rollbacks" "$second" "$(app_image)"
ctl stack rm gone >/dev/null

# With two workers, a built image is pinned and gets one more copy.
ctl node demote node2 >/dev/null
eventually 60 "node 2 is a worker" ctl node demote node3
has_one_manager() { [ "$(ctl node ls --format '{{.ManagerStatus}}' | grep -c .)" = 1 ]; }
eventually 60 "node 1 is the only manager" has_one_manager
make_image built:1 three -c 'LABEL com.swarmd.built=true'
docker service create --detach --name built --replicas 0 --stop-signal KILL built:1 sleep 1000 >/dev/null
pinned=$(ctl service inspect --format '{{.Spec.TaskTemplate.ContainerSpec.Image}}' built)
[[ $pinned == built:1@sha256:* ]] || fail "the built image is not pinned: $pinned"
has_copy() { has_image 2 "$pinned" || has_image 3 "$pinned"; }
eventually 60 "a worker has a copy" has_copy
if has_image 2 "$pinned"; then keeper=2 other=3; else keeper=3 other=2; fi
if has_image $other "$pinned"; then fail "node $other has an image that none of its tasks uses"; fi

# Both copies stay while only a revision needs them.
ctl service update --detach --no-resolve-image --image busybox built >/dev/null
for node in 1 $keeper; do prune "$node"; done
refused "a revision of service built needs it.* node1 and node$keeper" docker image rm built:1
refused "must be forced" cluster docker $keeper image rm "$pinned"

# Node 1's layer is corrupt, and the workers cannot connect to each other. So node 1 relays the keeper's layer.
blobs=$(find "$CLUSTER_DIR/n1" -type d -path '*content/blobs/sha256' -print -quit)
layer=$(jq -r '.layers[0].digest' "$blobs/${pinned##*:}")
printf corrupt | dd of="$blobs/${layer#*:}" bs=1 seek=4096 conv=notrunc status=none
cluster run $keeper nft -f - <<END
table inet images-test {
  chain in { type filter hook input priority -10; ip saddr 198.18.0.1$other tcp dport 2377 reject with tcp reset; }
  chain out { type filter hook output priority -10; ip daddr 198.18.0.1$other tcp sport 2377 reject with tcp reset; }
}
END
relayed=$(metric $keeper swarmd_image_sent_bytes_total)
ctl service update --detach --no-resolve-image --image "$pinned" --constraint-add node.hostname==node$other \
  --replicas 1 built >/dev/null
eventually 90 "the built image runs on node $other" runs built 1
is "the image's content" three "$(version $other built)"
is "the task's errors" "" "$(ctl service ps --format '{{.Error}}' built)"
[ "$(metric $other swarmd_image_corrupt_blobs_total)" -ge 1 ] || fail "node $other did not notice the corrupt layer"
[ "$(metric $keeper swarmd_image_sent_bytes_total)" -gt $((relayed + 500000)) ] || fail "the keeper sent no layer"
cluster run $keeper nft delete table inet images-test

# A tag that moves leaves the digest behind.
docker image tag busybox built:1
has_image 1 "$pinned" || fail "the built image went with its tag"
docker image rm built:1 >/dev/null

# Without the service, nothing is kept.
ctl service rm built >/dev/null
eventually 60 "the containers are removed" has_no_container built
for node in 1 2 3; do
  prune $node
  is "the images left on node $node" "" "$(cluster docker $node image ls -q --filter label=part=images)"
done
ctl node promote node2 node3 >/dev/null
