# Stack files: every example of Compose/ deployed, planned, changed, rolled back and removed on three nodes; a config
# changed under load; the stock client's stack verbs beside ours.
source "$(dirname "$0")/common.sh"
here=$(cd "$(dirname "$0")" && pwd)
use_newest_client
cluster up 3 >/dev/null
stack() { ctl stack "$@"; }
# status EXPECTED WHAT CMD...: how CMD ends; its words are in $CLUSTER_DIR/out.
status() {
  local expected=$1 what=$2 found=0; shift 2
  "$@" >"$CLUSTER_DIR/out" 2>&1 || found=$?
  [ "$found" = "$expected" ] || fail "$what: status $found instead of $expected: $(tail -20 "$CLUSTER_DIR/out")"
}
said() { grep -qE "$1" "$CLUSTER_DIR/out" || fail "expected words like '$1', found: $(cat "$CLUSTER_DIR/out")"; }
# Everything a stack may leave in the swarm, ours and the stock client's view, and its containers.
left() {
  local label=label=com.docker.stack.namespace=$1 kind
  for kind in service secret config network; do docker "$kind" ls -q --filter "$label"; done
  ctl config ls -q --filter "$label"
  for i in 1 2 3; do cluster docker "$i" ps -aq --filter "$label"; done
}
gone() { [ -z "$(left "$1")" ]; }

# example NAME CHANGE FILES...: the whole life of a stack; CHANGE is NAME=VALUE of the environment.
example() {
  local name=$1 change=$2 files=() file; shift 2
  for file in "$@"; do files+=(-c "$file"); done
  echo "== $name"
  status 2 "$name: the plan before" stack plan "${files[@]}" --resolve-image never "$name"
  status 0 "$name: deploy" stack deploy "${files[@]}" --resolve-image never --wait --timeout 60s "$name"
  status 0 "$name: the plan after" stack plan "${files[@]}" --resolve-image never "$name"
  ctl stack deploy "${files[@]}" --resolve-image never --wait "$name" >"$CLUSTER_DIR/out" 2>"$CLUSTER_DIR/addresses"
  [ -z "${WARNING:-}" ] || finds "$WARNING" "$CLUSTER_DIR/addresses" || fail "$name: no warning '$WARNING'"
  # Not every stand-in for an image has a server.
  ! finds -vE "^ADDRESS| listening *\$|does not listen on port${WARNING:+|$WARNING}" "$CLUSTER_DIR/addresses" ||
    fail "$name: $(cat "$CLUSTER_DIR/addresses")"
  [ ! -s "$CLUSTER_DIR/out" ] || fail "$name: deploying the same did something: $(cat "$CLUSTER_DIR/out")"
  status 2 "$name: the plan of a change" env "$change" "$root/Scripts/cluster" ctl 1 stack plan "${files[@]}" --resolve-image never "$name"
  said '^~ service'
  env "$change" "$root/Scripts/cluster" ctl 1 stack plan --format json "${files[@]}" --resolve-image never "$name" >"$CLUSTER_DIR/plan" && fail "$name: no status 2"
  grep -q '"Action":"update"' "$CLUSTER_DIR/plan" || fail "$name: the plan as JSON: $(cat "$CLUSTER_DIR/plan")"
  status 0 "$name: deploy the change" env "$change" "$root/Scripts/cluster" ctl 1 stack deploy "${files[@]}" --resolve-image never --wait --timeout 60s "$name"
  status 2 "$name: the plan of the first file" stack plan "${files[@]}" --resolve-image never "$name"
  is "$name: revisions" 2 "$(stack history -q "$name" | wc -l)"
  status 0 "$name: diff" stack diff "$name" 1 2
  said '^~ service'
  is "$name: services for both clients" "$(docker stack services --format '{{.Name}} {{.Replicas}}' "$name" | sort)" \
    "$(stack services --format '{{.Name}} {{.Replicas}}' "$name" | sort)"
  is "$name: tasks for both clients" "$(docker stack ps -q --no-trunc "$name" | sort)" "$(stack ps -q --no-trunc "$name" | sort)"
  is "$name: stacks for both clients" "$(docker stack ls --format '{{.Name}} {{.Services}}')" "$(stack ls --format '{{.Name}} {{.Services}}')"
  status 0 "$name: rollback" stack rollback --wait --timeout 60s "$name"
  status 0 "$name: the plan after the rollback" stack plan "${files[@]}" --resolve-image never "$name"
  is "$name: revisions after" "3 2 1" "$(stack history -q "$name" | xargs)"
}
# logged STACK PATTERN: some task of the stack has written such a line, wherever it runs.
logged() {
  stack logs "$1" >"$CLUSTER_DIR/logs" 2>&1
  grep -qE "$2" "$CLUSTER_DIR/logs"
}
# removed NAME: nothing of it stays.
removed() {
  status 0 "$1: rm" stack rm --wait --timeout 60s "$1"
  gone "$1" || fail "$1: left behind: $(left "$1")"
}

export DB_PASSWORD=hush-hush
shop=("$root/Compose/shop/stack.yml" "$here/stacks/shop.yml")
example shop RELEASE=2 "${shop[@]}"
answer() { cluster client curl -sS -m 5 http://198.18.0.11:8080/cgi-bin/shop; }
answer | finds "^tables made with 9 bytes" || fail "the shop does not answer: $(answer)"
answer | finds "^release 1" || fail "the rollback did not reach the shop: $(answer)"
# What was not asked for is refused in words, and nothing is changed.
status 1 "a secret that is not set" env -u DB_PASSWORD "$root/Scripts/cluster" ctl 1 stack deploy -c "${shop[0]}" shop
said 'secrets.db-password.environment: the variable DB_PASSWORD is not set'

echo "== a config changed twice under load"
mkdir -p "$CLUSTER_DIR/shop"; cp "${shop[0]}" "$CLUSTER_DIR/shop/stack.yml"; cp "$here/stacks/shop.yml" "$CLUSTER_DIR/shop/offline.yml"
ask_all() { # every node's published port in turn, a line for each answer
  while [ -d "$CLUSTER_DIR" ] && [ ! -e "$CLUSTER_DIR/enough" ]; do
    sleep 0.05
    cluster client curl -sS -m 5 -o /dev/null -w '%{http_code}\n' 'http://198.18.0.1[1-3]:8080/cgi-bin/shop' 2>&1 || echo failed
  done
}
ask_all >"$CLUSTER_DIR/load" &
load=$!
for version in 1 2; do
  { cat "$root/Compose/shop/proxy.conf"; echo "# version $version"; } >"$CLUSTER_DIR/shop/proxy.conf"
  status 0 "version $version" stack deploy -c "$CLUSTER_DIR/shop/stack.yml" -c "$CLUSTER_DIR/shop/offline.yml" --resolve-image never --wait --timeout 60s shop
  said "^Creating config shop_proxy\.[0-9]+"
done
has_load() { [ "$(wc -l <"$CLUSTER_DIR/load")" -ge 60 ]; }
eventually 10 "60 requests" has_load
touch "$CLUSTER_DIR/enough"; wait $load || true
is "failed requests of $(wc -l <"$CLUSTER_DIR/load")" "" "$(grep -vx 200 "$CLUSTER_DIR/load" | xargs)"
answer | finds -x '# version 2' || fail "the newest version is not there: $(answer)"
status 0 "rollback to a revision" stack rollback --to 4 --wait --timeout 60s shop
answer | finds -x '# version 1' || fail "the rollback brought another version: $(answer)"
logged shop 'shop_worker.*tables made' || fail "the logs of the stack: $(cat "$CLUSTER_DIR/logs")"
removed shop

echo "== ten revisions are kept, with the configs that they need"
for version in $(seq 13); do
  cat >"$CLUSTER_DIR/kept.yml" <<YML
services:
  app:
    image: busybox:latest
    command: sleep 10000
    stop_signal: SIGKILL
    configs: [page]
    # Tasks run only in the revision to roll back to, and while old revisions are removed.
    deploy: {replicas: $((version == 4 || version > 10)), placement: {constraints: [node.hostname==node1]}, update_config: {monitor: 100ms}}
configs: {page: {content: "version $version"}}
YML
  status 0 "version $version" stack deploy -c "$CLUSTER_DIR/kept.yml" --resolve-image never --wait --timeout 60s kept
done
is "revisions" 10 "$(stack history -q kept | wc -l)"
is "versions" "$(seq -f 'kept_page.%g' 4 13 | xargs)" "$(docker config ls --format '{{.Name}}' | sort -V | xargs)"
is "what keeps revisions" 10 "$(ctl config ls -q --filter label=com.swarmd.stack.revision | wc -l)"
status 0 "rollback over nine" stack rollback --to "$(stack history -q kept | tail -1)" --wait --timeout 60s kept
is "the config after it" "version 4" "$(docker exec "$(docker ps -q --filter name=kept_app)" cat /page)"
removed kept
is "configs of anybody" "" "$(docker config ls -q)$(ctl config ls -q)$(ctl config ls -q --filter label=com.swarmd.stack.revision)"

monitoring=("$root/Compose/monitoring/stack.yml" "$here/stacks/monitoring.yml")
status 1 "monitoring without a password" stack deploy -c "${monitoring[0]}" --resolve-image never monitoring
said "GRAFANA_PASSWORD.*choose a password"
GRAFANA_PASSWORD=test WARNING='no alert will arrive' example monitoring ALERT_URL=http://198.18.0.200/ "${monitoring[@]}"
eventually 20 "Grafana's files" logged monitoring 'grafana.*files 5$'
removed monitoring

example agent LOG_TARGET=elsewhere "$root/Compose/agent.yml" "$here/stacks/agent.yml"
is "agents" 3 "$(running agent_shipper)"
removed agent

example report REPORT_MONTH=june "$root/Compose/job.yml"
logged report 'report for june by run [123]$' || fail "the job's logs: $(cat "$CLUSTER_DIR/logs")"
removed report

echo "== the stock client"
cat >"$CLUSTER_DIR/stock.yml" <<'YML'
services:
  web:
    image: busybox:latest
    command: sleep 10000
    stop_grace_period: 1s
    configs: [c]
    secrets: [s]
    ports: ["8081:80"]
configs: {c: {file: ./c}}
secrets: {s: {file: ./s}}
YML
echo one >"$CLUSTER_DIR/c"; echo hush >"$CLUSTER_DIR/s"
status 0 "docker stack deploy" docker stack deploy --detach=false --resolve-image never -c "$CLUSTER_DIR/stock.yml" stock
before=$(docker service ps -q stock_web)
# What the stock client deployed is ours to go on with: nothing differs, nothing restarts.
status 0 "our plan of its stack" stack plan -c "$CLUSTER_DIR/stock.yml" --resolve-image never stock
status 0 "docker stack deploy again" docker stack deploy --detach=true --resolve-image never -c "$CLUSTER_DIR/stock.yml" stock
is "its tasks after deploying again" "$before" "$(docker service ps -q stock_web)"
echo two >"$CLUSTER_DIR/c"; echo hush2 >"$CLUSTER_DIR/s"
status 1 "its own refusal of changed data" docker stack deploy --detach=true --resolve-image never -c "$CLUSTER_DIR/stock.yml" stock
said 'only updates to Labels are allowed'
status 0 "ours takes changed data" stack deploy --wait -c "$CLUSTER_DIR/stock.yml" --resolve-image never stock
is "the versions" "stock_c stock_c.2" "$(docker config ls --format '{{.Name}}' | sort | xargs)"
is "the secret's versions" "stock_s stock_s.2" "$(docker secret ls --format '{{.Name}}' | sort | xargs)"
status 0 "docker stack rm" docker stack rm stock
eventually 20 "nothing of it to be left" gone stock

echo "== what no node provides"
cat >"$CLUSTER_DIR/pending.yml" <<'YML'
services:
  app: {image: "busybox:latest", depends_on: [db, elsewhere], logging: {driver: nosuchlog}}
  db: {image: "busybox:latest", volumes: ["data:/data"], deploy: {rollback_config: {failure_action: rollback}}}
volumes: {data: {driver: nosuchvolume}}
YML
status 2 "the plan with missing drivers" stack plan -c "$CLUSTER_DIR/pending.yml" --resolve-image never pending
said 'pending_app: .*log driver nosuchlog is not installed'
echo 'services: {app: {image: "busybox:latest", logging: {driver: syslog, options: {syslog-adress: x}}}}' >"$CLUSTER_DIR/log.yml"
status 2 "the plan with a misspelled log option" stack plan -c "$CLUSTER_DIR/log.yml" --resolve-image never log
said "log_app: its tasks cannot start .*syslog-adress"
status 0 "a detached deployment" stack deploy -c "$CLUSTER_DIR/pending.yml" --resolve-image never --timeout 20s pending
said 'pending_db: .*volume driver nosuchvolume is not installed'
is "its services" "pending_app pending_db" "$(stack services --format '{{.Name}}' pending | sort | xargs)"
status 0 "it is removed" stack rm --wait --timeout 60s pending
cat >"$CLUSTER_DIR/driver.yml" <<'YML'
services: {app: {image: "busybox:latest", networks: [first, second]}}
networks: {first: , second: {driver: nosuchnetwork}}
YML
status 1 "a network that cannot be created" stack deploy -c "$CLUSTER_DIR/driver.yml" --resolve-image never driver
said 'network driver_second: .*nosuchnetwork'
gone driver || fail "something was created: $(left driver)"

echo "== half a deployment"
hold_port() { docker service create -d --name holder --replicas 0 -p 8082:80 busybox:latest >/dev/null 2>&1; }
cat >"$CLUSTER_DIR/half.yml" <<'YML'
services:
  first:
    image: busybox:latest
    command: sleep 10000
    stop_grace_period: 1s
    healthcheck: {test: test -e /go, interval: 1s, retries: 1000}
  second:
    image: busybox:latest
    command: sleep 10000
    stop_grace_period: 1s
    ports: ["8082:80"]
    depends_on: {first: {condition: service_healthy}}
  third: {image: "busybox:latest", command: sleep 10000, stop_grace_period: 1s, depends_on: [second]}
YML
hold_port
status 1 "a port that is taken" stack deploy -c "$CLUSTER_DIR/half.yml" --resolve-image never half
said "service half_second: .*port '8082' is already in use"
gone half || fail "something was created: $(left half)"
docker service rm holder >/dev/null
status 1 "a port that is taken after the rehearsal" stack deploy -c "$CLUSTER_DIR/half.yml" --resolve-image never half &
deployment=$!
eventually 20 "the first service" docker service inspect half_first
hold_port
release_first() {
  local node container
  for node in 1 2 3; do
    container=$(cluster docker $node ps -q --filter name=half_first)
    [ -z "$container" ] || { cluster docker $node exec "$container" touch /go; return; }
  done
  false
}
eventually 20 "the first service's container" release_first
wait $deployment
said "service half_second: .*port '8082' is already in use"
said 'created service half_first'
said 'half_third was not started: it waits for second to be started'
docker service rm holder >/dev/null
status 0 "deployed again, it goes on" stack deploy -c "$CLUSTER_DIR/half.yml" --resolve-image never --wait --timeout 60s half
grep -q 'Creating service half_first' "$CLUSTER_DIR/out" && fail "the first was made twice"
cat >"$CLUSTER_DIR/never.yml" <<'YML'
services:
  never: {image: "busybox:latest", command: sleep 10000, stop_grace_period: 1s, healthcheck: {test: "false", interval: 1s}}
  after: {image: "busybox:latest", command: sleep 10000, depends_on: {never: {condition: service_healthy}}}
YML
status 4 "what never becomes healthy" stack deploy -c "$CLUSTER_DIR/never.yml" --resolve-image never --timeout 4s never
said 'never_after was not started: it waits for never to be healthy'
status 130 "a deployment that is interrupted" timeout --preserve-status -s INT 3 \
  "$root/Scripts/cluster" ctl 1 stack deploy -c "$CLUSTER_DIR/never.yml" --resolve-image never --wait never
said 'interrupted'
said 'never_after was not started'
cat >"$CLUSTER_DIR/fails.yml" <<'YML'
services:
  fails: {image: "busybox:latest", command: "false", deploy: {restart_policy: {condition: none}}}
YML
status 3 "what ends with an error" stack deploy -c "$CLUSTER_DIR/fails.yml" --resolve-image never --wait --timeout 60s fails
said 'fails_fails'
status 0 "it is removed" stack rm --wait --timeout 60s fails
cat >"$CLUSTER_DIR/stubborn.yml" <<'YML'
services:
  stubborn: {image: "busybox:latest", command: sleep 10000, stop_grace_period: 8s}
YML
status 0 "what stops slowly" stack deploy -c "$CLUSTER_DIR/stubborn.yml" --resolve-image never --wait --timeout 60s stubborn
status 4 "a removal that takes longer than its time" stack rm --wait --timeout 1s stubborn
said 'tasks have not stopped; repeat the command to continue'
status 0 "removed again" stack rm --wait --timeout 60s stubborn
gone stubborn || fail "left: $(left stubborn)"
cat >"$CLUSTER_DIR/slow.yml" <<'YML'
services:
  slow:
    image: busybox:latest
    command: ["sh", "-c", "${COMMAND:-sleep 3; touch /ok; sleep 10000}"]
    stop_grace_period: 1s
    healthcheck: {test: "test -e /ok", start_interval: 500ms, start_period: 1m}
    deploy: {restart_policy: {delay: 300ms}, update_config: {failure_action: rollback, monitor: 1s}}
YML
slow() { env "$@" "$root/Scripts/cluster" ctl 1 stack deploy -c "$CLUSTER_DIR/slow.yml" --resolve-image never --timeout 60s slow; }
slow_waiting() { env "$@" "$root/Scripts/cluster" ctl 1 stack deploy -c "$CLUSTER_DIR/slow.yml" --resolve-image never --wait --timeout 60s slow; }
status 0 "a deployment that nobody waits for" slow
# Nothing is to be changed, and yet it is not what was asked for.
status 0 "waiting for it afterwards" slow_waiting
is "it runs" 1 "$(running slow_slow)"
status 3 "a change that the engine takes back" slow_waiting COMMAND='exit 7'
said 'service slow_slow: its update was rolled back.*7'
status 0 "what was there before, asked for again" slow_waiting
status 0 "a later change" slow_waiting COMMAND='touch /ok; sleep 10000'
status 0 "rolled back" stack rollback --wait --timeout 60s slow
status 0 "it is the last that worked" stack plan -c "$CLUSTER_DIR/slow.yml" --resolve-image never slow
status 0 "it is removed" stack rm --wait --timeout 60s slow
cat >"$CLUSTER_DIR/wrong.yml" <<'YML'
services:
  one: {image: "busybox:latest", networks: [nowhere], deploy: {restart_policy: {condition: sometimes}}}
  two: {image: "Busybox", colour: red}
YML
status 1 "a file with errors of every kind" stack deploy -c "$CLUSTER_DIR/wrong.yml" wrong
said '^.*wrong.yml:2:.* services.one.networks: undefined network'
said '^.*wrong.yml:2:.* services.one.deploy.restart_policy.condition: invalid RestartCondition'
said '^.*wrong.yml:3:.* services.two.image: invalid image reference'
said '^.*wrong.yml:3:.* services.two: Additional property colour'
gone wrong || fail "something was made of it: $(left wrong)"
status 1 "a file that is not there" stack deploy -c "$CLUSTER_DIR/nothing.yml" nothing
said 'no such file or directory'
status 0 "two stacks removed" stack rm --wait half never
gone half && gone never || fail "left: $(left half) $(left never)"

echo "== two stacks on a shared network"
docker network create -d overlay shared >/dev/null
for name in aa zz; do
  NODE=$(docker info -f '{{.Name}}') status 0 "$name: deploy" \
    stack deploy -c "$here/stacks/names.yml" --resolve-image never --wait --timeout 60s $name
done
for name in aa zz; do
  is "$name: a short name" "$(ask ${name}_db.1 ${name}_db)" "$(ask ${name}_db.1 db)"
  is "$name: a named port" "0 1 5432 ${name}_db.shared." "$(ask ${name}_db.1 SRV _sql._tcp.db)"
done

# Its file has nothing to vary; the cluster's end removes it.
status 0 "web: deploy" stack deploy -c "$root/Compose/web.yml" --resolve-image never --wait --timeout 60s web
eventually 5 "web.yml to answer" cluster client curl -fsS -m 2 http://198.18.0.12:8082/hostname
is_consistent
