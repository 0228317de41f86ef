# The objects of feature levels 12 to 16, as release 0.4 has them. Most belong to the stack of books.yml.
# Source it after volumes.sh and credentials.sh.
# shellcheck disable=SC2016,SC2154
in_books=(--label com.docker.stack.namespace=books) token_issuer=https://id.example.com

# post PATH: sends standard input to node 1.
post() { curl -sS --fail-with-body -m 30 --unix-socket "$CLUSTER_DIR/n1/swarmd.sock" --json @- "http://localhost$1"; }
# operate ACTION: runs that operation of the dashboard on the stack, with the upload on standard input.
operate() {
  local answer operation
  answer=$(post "/swarmd/stacks/books/$1") || fail "the stack's $1: $answer"
  operation=/swarmd/operations/$(jq -r .ID <<<"$answer")
  eventually 60 "the stack's $1" reports "$operation" '.State != "running"'
  reports "$operation" '.State == "succeeded"' || fail "the stack's $1: $(api 1 "$operation")"
}
has_page() { [ "$(in_service 1 books_journal cat /data/page)" = written ]; }

create_books() {
  ctl policy set --allow-to 198.18.0.200:9001-9002 --allow-from './*' --weight 3 --max-priority 10 --share port:8084 books
  jq -n --rawfile stack "$objects_dir/books.yml" '{Variables: {EDITION: "second"},
    Files: {"stack.yml": $stack, "key.txt": "throw-away key", "motto.txt": "first"} | map_values(@base64)}' | operate deploy
  printf rotated | ctl config rotate --quiet "$(ctl config ls --format '{{.Name}}' | grep ^books_motto)" -
  ctl identity set --issuer $token_issuer
  ctl identity rotate
}

# A pinned snapshot, a verification that passed and one that failed, a shortened retention, and a stack's restore.
create_verified_backup() {
  await_volume books_pages '.Users[0].Running'
  in_service 1 books_journal sh -c 'echo written >/data/page'
  volume_verb backup books_pages
  volume_verb pin --snapshot "$(ctl volume backups --quiet books_pages)" books_pages
  volume_verb verify books_pages
  ctl service update --detach --backup-keep 5 books_journal
  volume_verb restore --force --stack books
  refuses . volume_verb verify --command false --timeout 1s books_pages
  await_volume books_pages '.LastVerification and .FailedVerification and .Operation == null'
  eventually 60 "the restored page" has_page
}

# The job of a one-off command stays if its client is killed.
create_one_off_command() {
  local client
  "$SWARM_BIN/swarmctl" --host "unix://$CLUSTER_DIR/n1/swarmd.sock" service run --env ONCE=yes --user 65534 \
    --workdir /www --entrypoint sh web -c 'echo begun; exec sleep 1000000' </dev/null >"$CLUSTER_DIR/one-off" 2>&1 &
  client=$!
  eventually 60 "the one-off command" grep begun "$CLUSTER_DIR/one-off"
  kill -KILL $client
  wait $client 2>/dev/null || true
}

# The swarm stores only a tunnel's service and key, so its task needs no WireGuard.
import_idle_tunnel() {
  local tree=$CLUSTER_DIR/idle-tunnel
  install -D -t "$tree/bin" "$(command -v busybox)"
  printf '%s\n' '#!/bin/busybox sh' 'case $1 in run) exec busybox sleep 1000000 ;; close) echo closed ;; *) echo none ;; esac' |
    install /dev/stdin "$tree/bin/tunnel"
  tar -C "$tree" -c . | ctl image import -c 'ENV PATH=/bin' - tunnel:idle >/dev/null
}
create_tunnel() {
  import_idle_tunnel
  ctl tunnel add --quiet --image tunnel:idle --constraint node.hostname==node1 --network app --allow-from store laptop |
    sed -n 's/^PublicKey = //p' >"$credentials/tunnel.pub"
}

has_refused_route() { reports /swarmd/edge 'any(.Hosts[].Error; . // "" | contains("dropped the router lost"))'; }
# In place of Traefik, socat lists no routers. It is no part of the edge's service, so nothing records the refusal again.
create_refused_route() {
  ctl edge enable --detach --no-resolve-image
  ctl service update --detach --args 'sleep 1000000' --stop-signal KILL --constraint-add node.hostname==node1 edge
  create_service routed --replicas 0 --network edge --label traefik.enable=true \
    --label 'traefik.http.routers.lost.rule=PathPrefix(`/lost`)' --label traefik.http.services.lost.loadbalancer.server.port=80
  eventually 60 "the edge's container" in_service 1 edge pidof sleep
  printf 'HTTP/1.0 200 OK\r\n\r\n[]' >"$CLUSTER_DIR/no-routers"
  serve_in_background enter 1 "$(ctl ps --quiet --filter 'name=^edge\.')" \
    socat TCP-LISTEN:8082,bind=127.0.0.1,fork,reuseaddr "SYSTEM:sed -n '/^.\$/q'; cat $CLUSTER_DIR/no-routers"
  eventually 60 "the refusal to be saved" has_audit_record edge-refusals.create
  ctl edge disable
  stop_servers
  eventually 60 "the removal of the edge's tasks" reports /tasks 'all(.DesiredState != "remove")'
}

create_applications() {
  create_books
  create_verified_backup
  create_one_off_command
  create_tunnel
  create_refused_route
  create_service split --replicas 0 --network app --peer-share east:20%
}

# describe_applications NODE: like describe_objects. Retired keys come last, and expire after a day.
describe_applications() {
  {
    api "$1" /swarmd/identity | jq '{identity: {Issuer, Keys: .Keys[:2], Roots: (.Bundle | split("-----\n-----")[:1])}}'
    api "$1" /swarmd/stacks/books/source | jq '{stackSource: .}'
    api "$1" '/swarmd/volumes?name=books_pages' | jq '{verifications: .Volumes[0] | {LastVerification, FailedVerification}}'
    api "$1" /swarmd/volumes/books_pages/backups | jq '{pinnedSnapshots: .}'
  } | jq -sS add
}

# has_identity KEY: the task's token names that JSON Web Key, and the first root has signed its certificate.
has_identity() {
  local token
  api 1 /swarmd/identity | jq -r .Bundle | openssl x509 >"$CLUSTER_DIR/root.pem" &&
    in_service 1 books_db cat /run/identity/svid.pem | openssl verify -no_check_time -CAfile "$CLUSTER_DIR/root.pem" &&
    token=$(in_service 1 books_db cat /run/identity/token) &&
    jq -eR --argjson key "$1" --arg issuer $token_issuer 'split(".")[:2] | map(gsub("-"; "+") | gsub("_"; "/") | @base64d | fromjson)
      | .[0].kid == $key.kid and .[1].iss == $issuer and ([.[1].aud] | flatten) == ["vault"]' <<<"$token"
}
check_identity() {
  local trust
  trust=$(api 1 /swarmd/identity)
  eventually 60 "an identity from the current keys" has_identity "$(jq .Keys[0] <<<"$trust")"
  ctl identity rotate --force >/dev/null
  eventually 60 "an identity from the next keys" has_identity "$(jq .Keys[1] <<<"$trust")"
}

db_reaches() { in_service 1 books_db nc -w 1 "$@" -e true; }
check_books() {
  local port
  eventually 60 "the primary's port" serves http://198.18.0.11:8084 "hello from busybox"
  ! cluster run 1 curl -fs -m 5 127.0.0.1:8084 || fail "the port answers on another address"
  is "the variables and the rotated config" "second throw-away key rotated" \
    "$(in_service 1 books_db sh -c 'echo $EDITION $PASSWORD $(cat /motto)')"
  eventually 30 "the sidecar" db_reaches 127.0.0.1 81
  eventually 30 "the port for scraping" db_reaches 127.0.0.1 9324
  for port in 9001 9002; do serve_in_background client busybox httpd -f -p $port -h "$objects_dir"; done
  eventually 30 "the server that is not on the egress list" cluster run 1 busybox nc -w 1 198.18.0.200 9002 -e true
  eventually 30 "the server on the egress list" db_reaches 198.18.0.200 9001
  ! db_reaches 198.18.0.200 9002 2>/dev/null || fail "a task reaches a server that is not on its egress list"
  stop_servers
  refuses egress create_service books_open "${in_books[@]}" --allow-to internet
  refuses priority create_service books_urgent "${in_books[@]}" --placement-priority 11
  api 1 /swarmd/stacks/books/source | jq '{Files, Variables}' | operate plan
}

has_tunnel_key() {
  # The first bytes make PKCS#8 of the raw key.
  [ "$({ base64 -d <<<MC4CAQAwBQYDK2VuBCIEIA==; in_service 1 laptop busybox cat /run/secrets/key | base64 -d; } |
    openssl pkey -inform DER -pubout -outform DER | tail -c 32 | base64)" = "$(<"$credentials/tunnel.pub")" ]
}

# This changes the objects.
check_applications() {
  check_books
  check_identity
  eventually 60 "the tunnel's key" has_tunnel_key
  is "the tunnels" laptop "$(ctl tunnel ls --quiet)"
  reports /swarmd/services/split/peer-shares '[.. | .Peer? // empty] == ["east"]' || fail "the peer's share is lost"
  ctl edge enable --detach --no-resolve-image >/dev/null
  eventually 30 "the route that Traefik refused" has_refused_route
  ctl edge disable >/dev/null
}
# Not for a restored swarm: it has no logs, and the fenced task's lease has an hour to run.
check_application_data() {
  ctl service logs "$(ctl service ls --quiet --filter name=web-run)" 2>&1 | finds begun || fail "the one-off command's log is missing"
  eventually 60 "the fenced task with its volume" has_page
  refuses pinned volume_verb forget --force --snapshot "$(ctl volume backups --quiet books_pages)" books_pages
  volume_verb verify books_pages
}
