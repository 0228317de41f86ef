#!/usr/bin/env bash
# A port's address, an allow list and a schedule outlast the clients that cannot express them, and end on purpose.
# shellcheck source=Tests/ClusterTests/Scenarios/common.sh
source "$(dirname "${BASH_SOURCE[0]}")/common.sh"
share_one_node
file=$CLUSTER_DIR/protections.yml
cat >"$file" <<'END'
version: "3.8"
services:
  db:
    image: busybox:latest
    command: httpd -f -h /etc
    init: true
    ports: ["127.0.0.1:5439:80"]
    deploy:
      labels:
        team: data
        com.swarmd.lb.rate-limit: 100/s
END
deploy() { "$1" stack deploy --detach --resolve-image never -c "$file" kept 2>&1; }
request() { curl -s -m 30 --unix-socket "$CLUSTER_DIR/n1/swarmd.sock" "${@:2}" "http://engine$1"; }
options() { request "/services/$1" | jq -r '.Spec.Labels | keys[] | select(startswith("com.swarmd."))[11:]' | xargs; }
answers() { cluster client curl -fs -m 2 http://198.18.0.11:5439/hostname; }
# The bare specification, as a script writes it.
rewrite() {
  local service
  service=$(request "/services/$1")
  request "/services/$1/update?version=$(jq .Version.Index <<<"$service")" -f -H 'Content-Type: application/json' \
    -d "$(jq '.Spec | del(.TaskTemplate.Runtime) | .Labels |= with_entries(select(.key | test("swarmd") | not))' <<<"$service")"
}

deploy ctl >/dev/null
eventually 30 "the port on loopback" cluster run 1 curl -fs -m 2 http://127.0.0.1:5439/hostname
ctl service update --detach --allow-from none kept_db >/dev/null
all="allow.from lb.rate-limit publish.address-by-port"
ctl stack plan --resolve-image never -c "$file" kept >/dev/null
is "the drift" 0 "$(request /swarmd/stacks | jq '.[] | select(.Name == "kept") | .Drift | length')"
for client in ctl docker; do
  deploy $client | finds "kept_db keeps allow.from" || fail "$client does not say what stays"
  is "the options after $client" "$all" "$(options kept_db)"
done

echo "== Docker's client changes the port, and deletes a label"
sed -i '/rate-limit/d; s/5439/5438/' "$file"
deploy docker >/dev/null
eventually 30 "the new port on loopback" cluster run 1 curl -fs -m 2 http://127.0.0.1:5438/hostname
! cluster client curl -fs -m 2 http://198.18.0.11:5438/hostname || fail "another machine reaches the new port"
is "the options" "allow.from publish.address-by-port" "$(options kept_db)"

echo "== removals on purpose"
sed -i 's/127.0.0.1:5438/5439/' "$file"
deploy ctl >/dev/null
is "the options without the address" allow.from "$(options kept_db)"
eventually 30 "the port on all addresses" answers
docker service update --detach --label-rm com.swarmd.allow.from kept_db >/dev/null
is "the options after --label-rm" "" "$(options kept_db)"
ctl service update --detach --allow-from none kept_db >/dev/null
echo '        com.swarmd.allow.from: "off"' >>"$file"
deploy docker >/dev/null
is "the options after off" "" "$(options kept_db)"
ctl stack rm --wait kept >/dev/null

echo "== a scheduled job does not run"
ctl service create --detach --no-resolve-image --name nightly --mode replicated-job --cron-schedule @yearly \
  --cron-timezone Europe/Berlin busybox:latest true >/dev/null
rewrite nightly | finds "keeps cron.schedule" || fail "the request does not say what stays"
is "the job's options" "cron.schedule cron.timezone" "$(options nightly)"
is "the job's tasks" "" "$(ctl service ps --quiet nightly)"
ctl service update --detach --cron-schedule off --cron-timezone "" nightly >/dev/null
is "the options of the plain job" "" "$(options nightly)"
ctl service rm nightly >/dev/null
