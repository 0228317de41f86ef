# shellcheck shell=bash disable=SC2154
# PostgreSQL, MariaDB and Redis from files without options lose no row through scaling, renames, a drain and a reboot.
# PostgreSQL is updated with start-first, Redis has a named volume, and MariaDB has only its image's VOLUME.
ordinary=$parts/slow/ordinary work=$(mktemp -d "$CLUSTER_DIR/ordinary-XXXXXX")
servers=(postgres mariadb redis) named=(postgres redis)
for server in "${servers[@]}"; do
  "$root/Scripts/trials.d/database-image" "$server" "$(cluster sock 1)" "$(cluster sock 2)" "$(cluster sock 3)"
done

step() { echo "$1 (at $SECONDS s)"; }
# deploy CLIENT SERVER NAME [FLAGS...]: the server's file, in which the service has that name.
deploy() {
  sed "s/^  db:/  $3:/" "$ordinary/$2.yml" >"$work/$2.yml"
  "$1" stack deploy --resolve-image never -c "$work/$2.yml" "${@:4}" "plain-$2"
}
deploys() { deploy "$@" >"$work/said" 2>&1 || fail "deploy $*: $(<"$work/said")"; }
# await_wait SERVICE PATTERN: explain says for what one of its tasks waits.
await_wait() { eventually 30 "a task of $1 to wait" explains "$@"; }
explains() { { ctl explain "$1" || true; } | finds -E "$2"; }
has_more_rows() { (($(wc -l <"$work/$1") > $2 + 10)); }
count_servers() {
  api 1 /tasks | jq --arg image "$1:debian" '[.[] | select(.Status.State == "running" and (.Spec.ContainerSpec
    | (.Image | contains($image)) and .Command == null))] | length'
}
has_one_server() { [ "$(count_servers "$1")" = 1 ]; }
# keep_rows SERVER...: each runs once, takes rows, and has all that it has acknowledged.
keep_rows() {
  local server
  for server; do
    eventually 60 "$server to take rows" has_more_rows "$server" "$(wc -l <"$work/$server")"
    eventually 30 "one server of $server" has_one_server "$server"
    sort "$work/$server" >"$work/acknowledged"
    ctl service exec "writer-$server" /client "$server" list | sort >"$work/found"
    is "the rows that $server has lost" "" "$(comm -23 "$work/acknowledged" "$work/found" | xargs)"
  done
}
# runs_on SERVICE NODE
runs_on() {
  [[ $(ctl service ps --filter desired-state=running --format '{{.Node}} {{.CurrentState}}' "$1") = "node$2 Running"* ]]
}
await_servers_on() {
  local server
  for server in "${servers[@]}"; do eventually 60 "$server on node $1" runs_on "plain-${server}_db" "$1"; done
}

# The servers start on node 2, and the writers stay on node 1.
for node in 1 3; do availability pause node$node; done
for server in "${servers[@]}"; do deploys docker "$server" db; done
await_servers_on 2
for node in 1 3; do availability active node$node; done
for server in "${servers[@]}"; do
  : >"$work/$server"
  create "writer-$server" --network "plain-${server}_default" --constraint node.hostname==node1 --restart-condition none \
    --mount "type=bind,source=$work,target=/var/log/rows" --mount "type=bind,source=$ordinary/client,target=/client,readonly" \
    --entrypoint /client "$server:debian" "$server" write "/var/log/rows/$server"
done
keep_rows "${servers[@]}"

for client in docker ctl; do
  step "scaling to 2 with $client is refused, or the second task waits"
  for server in "${servers[@]}"; do
    service=plain-${server}_db
    if "$client" service scale --detach "$service=2" >"$work/said" 2>&1; then
      await_wait "$service" 'only one server'
      keep_rows "$server"
      succeeds service scale --detach "$service=1"
    else
      finds -E 'cannot have|accept-data-loss' "$work/said" || fail "the refusal for $server: $(<"$work/said")"
    fi
  done
  keep_rows "${servers[@]}"
done

for client in docker ctl; do
  step "with $client, a renamed service waits for the old one"
  for server in "${named[@]}"; do deploys "$client" "$server" store; done
  for server in "${named[@]}"; do await_wait "plain-${server}_store" "plain-${server}_db"; done
  keep_rows "${named[@]}"
  # The second rename removes a running server, and creates its successor at once.
  for name in store db; do
    step "with $client, a rename to $name prunes the old service"
    for server in "${named[@]}"; do deploys "$client" "$server" $name --prune; done
    for server in "${named[@]}"; do eventually 60 "the renamed $server" runs_on "plain-${server}_$name" 2; done
    keep_rows "${named[@]}"
  done
done

step "swarmctl refuses a rename that would leave an unnamed volume behind"
before=$(task plain-mariadb_db .ID)
refused accept-data-loss deploy ctl mariadb store --prune
is "the server after the refusal" "$before" "$(task plain-mariadb_db .ID)"

step "an update"
for server in "${servers[@]}"; do succeeds service update --no-resolve-image --env-add UPDATED=1 "plain-${server}_db"; done
await_servers_on 2
keep_rows "${servers[@]}"
! ctl service logs plain-postgres_db 2>&1 | grep -E 'automatic recovery|PANIC' || fail "PostgreSQL has opened files that were in use"

step "a drain"
availability pause node1
succeeds node update --availability drain --wait node2
await_servers_on 3
keep_rows "${servers[@]}"
for node in 1 2; do availability active node$node; done

step "a reboot, which lasts until the swarm has given up the node's tasks"
cluster kill 3 >/dev/null
for server in "${servers[@]}"; do eventually 60 "$server to wait for its node" explains "plain-${server}_db" 'volume start-empty'; done
cluster start 3 >/dev/null
await_healthy
await_servers_on 3
keep_rows "${servers[@]}"

step "Docker's client removes the old service first, so the rows of the unnamed volume are in an old copy"
unnamed=$(api 3 "/containers/$(task plain-mariadb_db .Status.ContainerStatus.ContainerID)/json" | jq -r '.Mounts[0].Name')
refused accept-data-loss deploy docker mariadb store --prune
kept='.OldCopies[] | select(.Node == "node3" and .ExpiresAt == null)'
await_volume "$unnamed" "[$kept] | length == 1"
cluster ctl 3 volume create --label com.docker.stack.namespace=plain-mariadb plain-mariadb_data >/dev/null
cp -a "$(volume "$unnamed" "$kept.Path")/." "$(data plain-mariadb_data 3)"
echo '{version: "3.8", services: {store: {volumes: ["data:/var/lib/mysql"]}}, volumes: {data: {}}}' >"$work/named.yml"
deploys docker mariadb store -c "$work/named.yml"
keep_rows mariadb

for server in "${servers[@]}"; do echo "$server has all $(wc -l <"$work/$server") acknowledged rows"; done
ctl service rm "${servers[@]/#/writer-}" >/dev/null
succeeds stack rm --wait "${servers[@]/#/plain-}"
