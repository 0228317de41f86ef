# shellcheck shell=bash disable=SC2154
# Without any option, each kind of mount keeps its data through a crash, an update, scaling and a drain.
files=$(mktemp -d "$CLUSTER_DIR/homes-XXXXXX")
cat >"$files/stack.yml" <<'YAML'
x-base: &base
  image: homes:1
  stop_signal: SIGKILL
  deploy: &deploy {restart_policy: {delay: 100ms}, update_config: {monitor: 1ms}}
x-starts: &starts
  <<: *base
  image: busybox:latest
  command: [sh, -c, "echo $$NODE >>/data/starts; exec sleep 100000"]
  environment: {NODE: "{{.Node.Hostname}}"}
services:
  rows: {<<: *base, image: "homes:${RELEASE}"}
  site: {<<: *base, image: "homes:${RELEASE}", volumes: ["content:/srv/code/content"]}
  nested: {<<: *base, volumes: ["outer:/srv"], secrets: [{source: homes-certificate, target: /etc/server.crt}]}
  uploads: {<<: *starts, volumes: ["uploads:/data"], deploy: {<<: *deploy, replicas: "${RELEASE}"}}
  spread:
    <<: *starts
    volumes: ["spread:/data"]
    deploy: {<<: *deploy, replicas: 2, placement: {max_replicas_per_node: 1}}
  bound:
    <<: *starts
    volumes: ["${FOLDER}:/data"]
    environment: {NODE: "{{.Node.Hostname}}", RELEASE: "${RELEASE}"}
volumes: {content: {}, outer: {}, uploads: {}, spread: {}}
secrets: {homes-certificate: {external: true}}
YAML
deploy() { RELEASE=$1 FOLDER=$files/folder succeeds stack deploy -c "$files/stack.yml" --resolve-image never homes; }
inside() { ctl service exec "homes_$1" "${@:2}"; }
# reads TASK TEXT FILE...
reads() { [ "$(inside "$1" cat "${@:3}" | xargs)" = "$2" ]; }
await_text() { eventually 30 "'$2' in homes_$1" reads "$@"; }
container() { task "homes_$1" 'select(.Status.State == "running").Status.ContainerStatus.ContainerID'; }
# volumes_of SERVICE: the paths and names of the volumes of its container on node 2.
volumes_of() { api 2 "/containers/$(container "$1")/json" | jq -r '.Mounts[] | select(.Type == "volume") | "\(.Destination) \(.Name)"'; }

imports=()
for release in 1 2; do
  mkdir -p "$files/root/srv/code" "$files/root/srv/data"
  echo "release$release" >"$files/root/srv/code/version"
  cp "$CLUSTER_DIR/busybox.tar" "$files/$release.tar"
  tar -C "$files/root" -rf "$files/$release.tar" ./srv
  for node in 1 2 3; do
    cluster ctl $node image import -c 'ENV PATH=/bin' -c 'CMD ["sleep", "100000"]' \
      -c 'VOLUME ["/srv/code", "/srv/data", "/etc/server.crt"]' - homes:$release <"$files/$release.tar" >/dev/null &
    imports+=($!)
  done
done
# The nodes share one file system, so each gets a disk of its own at the folder.
mkdir "$files"/{folder,disk1,disk2,disk3}
for node in 1 2 3; do on_host $node mount --bind "$files/disk$node" "$files/folder"; done
echo certificate | ctl secret create homes-certificate - >/dev/null
for import in "${imports[@]}"; do wait "$import"; done

# The tasks start on node 2. Afterwards, only their data keeps them from the emptier nodes.
for node in 1 3; do availability pause node$node; done
deploy 1
for service in rows site nested uploads spread bound; do eventually 30 "a task of homes_$service" runs homes_$service 1; done
moved_slot=$(task homes_spread 'select(.Status.State == "running").Slot')
for node in 1 3; do availability active node$node; done

echo "a mount above an image's volume, and a secret at its path, replace it"
is "the volumes" "/srv homes_outer" "$(volumes_of nested)"
is "the secret and the image's file" "certificate release1" "$(inside nested cat /etc/server.crt /srv/code/version | xargs)"
inside nested sh -c 'echo row >/srv/data/rows'
is "the subdirectory" row "$(<"$(data homes_outer 2)/data/rows")"

echo "a crash right after the first write"
inside site sh -c 'echo edited >/srv/code/version; echo page >/srv/code/content/page'
unnamed=$(volumes_of rows | sed -n 's|^/srv/data ||p') crashed=$(container rows)
cluster ctl 2 exec "$crashed" sh -c 'echo row >/srv/data/rows'
cluster ctl 2 kill "$crashed" >/dev/null
has_successor() { container rows | finds -vx "$crashed"; }
eventually 30 "the next task" has_successor
is "the data after the crash" row "$(inside rows cat /srv/data/rows)"

echo "a new image brings its code, and the data stays"
deploy 2
await_text rows "release2 row" /srv/code/version /srv/data/rows
await_text site "release2 page" /srv/code/version /srv/code/content/page
await_text bound "node2 node2" /data/starts
await_starts homes_uploads "node2 node2"
other=spread.$((3 - moved_slot))
eventually 30 "the other spread replica" inside $other test -s /data/starts
other_starts=$(inside $other cat /data/starts)
ctl service rm homes_site homes_nested >/dev/null

echo "a drain moves the volumes, and leaves the task that has written to a folder"
bound=$(container bound)
refused 'service reassign .*homes_bound' ctl node update --availability drain --wait --wait-timeout 3m node2
is "the bound task" "$bound" "$(container bound)"
await_volume "$unnamed" '.Node != "node2"'
await_text rows row /srv/data/rows
to=$(home homes_uploads)
await_starts homes_uploads "node2 node2 node$to node$to"
await_text "spread.$moved_slot" "node2 node$((4 - ${other_starts#node}))" /data/starts
is "the other replica's copy" "$other_starts" "$(inside $other cat /data/starts)"

echo "a container gets the volume's data, or does not start"
read_uploads() { cluster docker "$1" run --rm --network none -v homes_uploads:/data:ro busybox:latest head -1 /data/starts; }
is "the data on its node" node2 "$(read_uploads "$to")"
for node in 2 $((4 - to)); do refused "has its data on node node$to" read_uploads $node; done
[ ! -e "$(data homes_uploads $((4 - to)))" ] || fail "a refused container has left an empty volume"

echo "reassign frees the bound task"
cp "$files/disk2/starts" "$files/disk3"
succeeds service reassign --node node3 homes_bound
await_text bound "node2 node2 node3" /data/starts
availability active node2

echo "a removed service leaves an old copy, which does not expire"
kept=".OldCopies[] | select(.Node == \"node$(home "$unnamed")\" and .ExpiresAt == null)"
succeeds stack rm --wait homes
await_volume "$unnamed" "[$kept] | length == 1"
is "the old copy" row "$(<"$(volume "$unnamed" "$kept.Path")/rows")"
ctl secret rm homes-certificate >/dev/null
for node in 1 2 3; do on_host $node umount --lazy "$files/folder"; done
