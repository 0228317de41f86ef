# A project's relative mounts become files, volumes and a bind mount, from a checkout that no node sees.
# shellcheck shell=bash
# Each node has its own /run.
checkouts=$(mktemp -d /run/swarm-test-XXXXXX)
trap 'rm -rf "$checkouts"' EXIT
token=$(ctl token create -q --role deployer --stack notes notes-ci)
deploy() { ctl stack deploy --quiet --resolve-image never -c "$checkouts/$1/compose.yml" "${@:2}" "$1"; }
pipeline() { as "$token" "$@" --wait --timeout 120s >/dev/null; }
in_app() { ctl service exec notes_app "$@"; }
quick='image: busybox:latest, stop_signal: SIGKILL'

echo "-- a path with data on one node, and a write to files"
mkdir "$checkouts/old"
echo sent >"$checkouts/old/settings"
on_host 2 sh -c "mkdir -p '$checkouts/old/rows' && echo earlier >'$checkouts/old/rows/row'"
cat >"$checkouts/old/compose.yml" <<END
services:
  reader: {$quick, command: sleep 1d, volumes: [./rows:/rows]}
  writer: {$quick, command: [sh, -c, "echo written >/settings"], volumes: [./settings:/settings], restart: "no"}
END
deploy old --detach >/dev/null

echo "-- files and data, with a token for the stack"
project=$checkouts/notes
mkdir -p "$project/site/pages"
cat >"$project/compose.yml" <<END
services:
  app: {$quick, command: sleep 1d, user: "1000", deploy: {update_config: {monitor: 1ms}},
    volumes: [./app.conf:/etc/app.conf, ./site:/site:ro, ./password:/etc/password, ./data:/data, ./acme.json:/acme.json]}
END
write() { echo "$1" | tee "$project"/{app.conf,site/pages/index.html} >/dev/null; }
write one
install -m 600 /dev/stdin "$project/password" <<<throw-away
install -m 600 /dev/null "$project/acme.json"
pipeline deploy notes
is "the private file" "600 1000 throw-away" "$(in_app sh -c 'stat -c "%a %u" /etc/password; cat /etc/password' | xargs)"
is "the secrets" notes_project.password "$(ctl secret ls --filter name=notes_ --format '{{.Name}}')"
! ctl config ls --format '{{.Name}}' | finds password || fail "the private file is in a config"
is "the volumes" "volume:notes_project.acme.json volume:notes_project.data" \
  "$(api 1 /services/notes_app | jq -r '[.Spec.TaskTemplate.ContainerSpec.Mounts[] | "\(.Type):\(.Source)"] | sort | join(" ")')"
in_app sh -c 'echo row >/data/row && echo certificate >/acme.json'
seen() { in_app cat /etc/app.conf /site/pages/index.html /data/row /acme.json | xargs; }
is "the first revision" "one one row certificate" "$(seen)"
write two
pipeline deploy notes
is "the edit" "two two row certificate" "$(seen)"
rm -r "$project"
pipeline ctl stack rollback --quiet notes
is "the rollback" "one one row certificate" "$(seen)"

echo "-- the bind mount, and the failed write"
eventually 30 "the task at the node's data" runs old_reader 1
is "the node's data" earlier "$(ctl service exec old_reader sh -c 'cat /rows/row && echo later >>/rows/row')"
is "the rows on node 2" "earlier later" "$(on_host 2 cat "$checkouts/old/rows/row" | xargs)"
is "the constraint" "[node.id==$(ctl node inspect --format '{{.ID}}' node2)]" \
  "$(ctl service inspect --format '{{.Spec.TaskTemplate.Placement.Constraints}}' old_reader)"
names_key() { { ctl explain old_writer || true; } | finds 'as: volume'; }
eventually 30 "explain to name the key" names_key
ctl service logs old_writer 2>&1 | finds 'Read-only file system' || fail "the write has not failed"

node=$(api 1 '/swarmd/volumes?name=notes_project.data' | jq -r '.Volumes[0].Node | ltrimstr("node")')
ctl stack rm --wait notes old >/dev/null
eventually 30 "the volumes to be removed" cluster ctl "$node" volume rm --force notes_project.{data,acme.json}
ctl secret ls --quiet --filter name=notes_ | xargs -r "$SWARM_BIN/swarmctl" --host "$(cluster sock 1)" secret rm >/dev/null
ctl token rm notes-ci >/dev/null
