# shellcheck shell=bash disable=SC2154
# A node loses power right after it has acknowledged something, and has it whole afterwards.
# shellcheck source=Tests/ClusterTests/Scenarios/lib/volumes.sh
source "$root/Tests/ClusterTests/Scenarios/lib/volumes.sh"
work=$(mktemp -d "$CLUSTER_DIR/power-XXXXXX")
# A container's end syncs the whole disk, so none may end between a write and this.
lose_power() { cluster unplug 1; cluster start 1; }
read_in() { ctl run --rm --network none "${@:2}" cat "$1"; }
mkdir "$work/data"
echo "version 2" >"$work/version"
echo "first rows" >"$work/data/rows"
cp "$CLUSTER_DIR/busybox.tar" "$work/app.tar"
tar -C "$work" -rf "$work/app.tar" ./version ./data
import_app() { ctl image import -c 'ENV PATH=/bin' - app:2 <"$work/app.tar" >/dev/null; }

echo "an imported image has its blobs and its files"
import_app
lose_power
is "the image's file" "version 2" "$(read_in /version app:2)"
ctl image save app:2 >"$work/saved.tar"

echo "an interrupted import leaves nothing"
downloads() { find "$CLUSTER_DIR"/n1/data/containerd/*.content/ingest -name data -size +0; }
is_downloading() { [ -n "$(downloads)" ]; }
mkfifo "$work/pipe"
ctl image import - partial <"$work/pipe" >/dev/null 2>&1 &
exec 7>"$work/pipe"
cat "$work/app.tar" >&7
eventually 30 "the import's first bytes" is_downloading
sync "$(downloads)"
cluster unplug 1
exec 7>&-
! wait $! || fail "the import has succeeded"
cluster start 1
is "the partial downloads" "" "$(downloads)"

echo "a layer with lost files is repaired by importing it again"
find "$CLUSTER_DIR/n1/data/containerd" -path '*/fs/version' -exec truncate --size 0 {} +
is "the damaged file" "" "$(read_in /version app:2)"
import_app
is "the repaired file" "version 2" "$(read_in /version app:2)"

echo "a new volume, a new container and a copied file stay, and a removed container stays away"
ctl volume create --label kept=yes new >/dev/null
lose_power
is "the volume's label" yes "$(ctl volume inspect --format '{{.Labels.kept}}' new)"
docker create --name plain --network none -v new:/data app:2 sh -c 'cat /data/*' >/dev/null
lose_power
is "the image's file in the volume" "first rows" "$(docker start -a plain)"
docker run -d --name holder --init --network none -v new:/data app:2 sleep 1000 >/dev/null
docker cp "$work/version" holder:/data/
lose_power
is "the volume's files" "first rows version 2" "$(docker start -a plain | xargs)"
docker rm plain holder >/dev/null
lose_power
is "the containers" "" "$(docker ps -aq --filter name=plain --filter name=holder)"

echo "a built image stays, and its cache is not trusted"
build_step -q -t built 'echo from the step >/made' >/dev/null
lose_power
is "the built file" "from the step" "$(read_in /made built)"
says 'Discarding the build cache' build_step -t rebuilt 'echo from the step >/made'
is "the file that was built again" "from the step" "$(read_in /made rebuilt)"
ctl builder prune -f >/dev/null

echo "a moved volume, its service and a new config come back"
await_healthy
keeper mover moved --constraint node.hostname==node2 --restart-delay 1s
await_starts moved 2
fill "$(data moved)"
before=$(manifest "$(data moved)")
ctl service update --detach --no-resolve-image --constraint-rm node.hostname==node2 mover >/dev/null
succeeds volume move --node node1 moved
ctl config create acknowledged "$work/version" >/dev/null
lose_power
await_healthy
is "the moved files" "$before" "$(manifest "$(data moved 1)")"
eventually 60 "the service runs again" runs mover 1
is "the volume's node" 1 "$(home moved)"
ctl config rm acknowledged >/dev/null

ctl service rm mover >/dev/null
remove_volume moved
ctl volume rm new >/dev/null
ctl image rm app:2 built rebuilt >/dev/null
