# A laptop reaches swarmd and Docker 20.10 through OpenSSH and contexts, and migrates a stack from one to the other.
# shellcheck source=/dev/null
source "$(dirname "$0")/common.sh"
scripts=$(cd "$(dirname "$0")/../../../Scripts" && pwd)
# shellcheck source=Tests/ClusterTests/Scenarios/lib/oracle.sh
source "$(dirname "$0")/lib/oracle.sh"
old() { oracle docker 1 "$@"; }
use_newest_client
export DOCKER_CONFIG=$work/docker-config
unset DOCKER_HOST DOCKER_CONTEXT SWARM_HOST

oracle up 1 >/dev/null &
cluster up 1 >/dev/null
wait $!

# One sshd on node 1 plays three hosts: each port has its own PATH. It has a private /run and its own user.
mkdir "$work"/{home,laptop,package,docker,both}
ln -s "$SWARM_BIN/swarmctl" "$scripts/package.d/docker" /bin/sh "$work/package"
ln -s "$(type -P docker)" /bin/sh "$work/docker"
ln -s "$SWARM_BIN/swarmctl" "$(type -P docker)" /bin/sh "$work/both"
for key in host user; do ssh-keygen -q -t ed25519 -N '' -f "$work/$key-key"; done
{ cat /etc/passwd; echo "deploy:*:0:0::$work/home:/bin/sh"; } >"$work/passwd"
cat >"$work/sshd_config" <<END
Port 22
Port 2202
Port 2203
HostKey $work/host-key
AuthorizedKeysFile $work/user-key.pub
AuthenticationMethods publickey
StrictModes no
PidFile none
Match LocalPort 22
  SetEnv PATH=$work/package
Match LocalPort 2202
  SetEnv PATH=$work/docker
Match LocalPort 2203
  SetEnv PATH=$work/both
END
cat >"$work/start-sshd" <<END
mount -t tmpfs -o mode=755 tmpfs /run
mkdir -m 755 /run/sshd
ln -s $CLUSTER_DIR/n1/swarmd.sock /run/swarmd.sock
ln -s $CLUSTER_DIR-oracle/n1/swarmd.sock /run/docker.sock
mount --bind $work/passwd /etc/passwd
exec /usr/sbin/sshd -f $work/sshd_config -E $work/sshd.log
END
cluster run 1 unshare -m sh -e "$work/start-sshd"
echo "node1 $(<"$work/host-key.pub")" >"$work/known_hosts"
cat >"$work/ssh_config" <<END
HostName 198.18.0.11
HostKeyAlias node1
UserKnownHostsFile $work/known_hosts
IdentityFile $work/user-key
IdentityAgent none
KexAlgorithms curve25519-sha256
BatchMode yes
END
printf '#!/bin/sh\nexec %s -F %s "$@"\n' "$(type -P ssh)" "$work/ssh_config" >"$work/laptop/ssh"
chmod +x "$work/laptop/ssh"
ln -s "$SWARM_BIN/swarmctl" "$work/laptop"
laptop() { cluster client env "PATH=$work/laptop:$PATH" "$@"; }
package=ssh://deploy@server only_docker=ssh://deploy@server:2202 both=ssh://deploy@server:2203
eventually 20 "sshd" laptop ssh deploy@server :

# fails STATUS TEXT COMMAND...
fails() {
  local expected=$1 text=$2 output status=0; shift 2
  output=$("$@" 2>&1) || status=$?
  [[ $status = "$expected" && $output == *"$text"* ]] || fail "$*: status $status, without '$text' in: $output"
}
new_node=$(ctl node ls -q) old_node=$(old node ls -q)
is "swarmctl to our package" "$new_node" "$(laptop swarmctl -H $package node ls -q)"
is "swarmctl to Docker" "$old_node" "$(laptop swarmctl -H $only_docker node ls -q)"
is "swarmctl to both" "$new_node" "$(laptop swarmctl -H $both node ls -q)"
is "swarmctl to a named socket" "$old_node" "$(laptop swarmctl -H $both/run/docker.sock node ls -q)"
is "Docker's client to our package" "$new_node" "$(laptop docker -H $package node ls -q)"
fails 1 "Permission denied (publickey)" laptop swarmctl -H ssh://nobody@server node ls
fails 1 "Connection refused" laptop swarmctl -H ssh://deploy@server:2204 node ls
fails 1 "unix:///run/missing.sock. Is swarmd running?" laptop swarmctl -H $package/run/missing.sock node ls

head -c 3000000 /dev/urandom >"$work/data"
ctl run -d --name standalone --network none --stop-signal KILL busybox:latest sleep 600 >/dev/null
for client in swarmctl docker; do
  laptop $client -H $package exec -i standalone cat <"$work/data" >"$work/echoed"
  cmp "$work/data" "$work/echoed" || fail "$client: exec over ssh changed the data"
done

# ssh ends with swarmctl, even if that is killed.
laptop sh -c "echo \$\$ >$work/pid; exec swarmctl -H $package events --since 1h" >"$work/events" 2>/dev/null &
eventually 20 "events over ssh" test -s "$work/events"
kill -KILL "$(<"$work/pid")"
wait $! 2>/dev/null || true
laptop_is_idle() { [ -z "$(ip netns pids "$CLUSTER_NAME-client")" ]; }
eventually 10 "the end of ssh" laptop_is_idle

# Each client uses the contexts that the other wrote.
laptop docker context create old --docker "host=$both" >/dev/null 2>&1
laptop swarmctl context create new --docker "host=$package" >/dev/null 2>&1
is "--context" "$new_node" "$(laptop swarmctl --context old node ls -q)"
is "DOCKER_CONTEXT" "$new_node" "$(laptop DOCKER_CONTEXT=new docker node ls -q)"
laptop swarmctl context export new - | laptop docker context import copy - >/dev/null 2>&1
laptop docker context export copy - | laptop swarmctl context import copy2 - >/dev/null 2>&1
laptop swarmctl context use copy2 >/dev/null 2>&1
contexts() { laptop "$1" context ls | grep -v ^default | tr -s ' '; }
is "the contexts" "$(contexts docker)" "$(contexts swarmctl)"
is "a context" "$(laptop docker context inspect old)" "$(laptop swarmctl context inspect old)"
# shellcheck source=/dev/null
source "$(dirname "$0")/lib/context-status.sh"
# On a swarmd host, Docker's current context does not redirect swarmctl.
remote_docker() { DOCKER_CONFIG=$work/home/.docker command docker "$@" >/dev/null 2>&1; }
remote_docker context create elsewhere --docker host=unix:///run/docker.sock
remote_docker context use elsewhere
is "a swarmd host's current context" "$new_node" "$(laptop ssh deploy@server swarmctl node ls -q)"

printf 'setting=1\n' >"$work/app.conf"
printf hunter2 >"$work/password"
cat >"$work/shop.yml" <<END
version: "3.8"
services:
  app:
    image: busybox:latest
    command: [sleep, "600"]
    stop_signal: SIGKILL
    environment: {MODE: live}
    networks: {back: {aliases: [api]}}
    configs: [{source: conf, target: /etc/app.conf, mode: 0440}]
    secrets: [password]
    volumes: ["data:/data"]
    ports: [{target: 80, published: 8080, protocol: tcp, mode: host}]
    logging: {driver: json-file, options: {max-size: 1m}}
    deploy:
      endpoint_mode: dnsrr
      labels: {team: shop}
      placement: {constraints: [node.labels.disk==ssd, node.id==$old_node]}
      resources: {limits: {cpus: "0.5", memory: 64M}}
      update_config: {parallelism: 2, delay: 3s, order: stop-first, failure_action: rollback, max_failure_ratio: 0.3}
      restart_policy: {condition: on-failure, max_attempts: 3}
  front:
    image: busybox:latest
    networks: [back]
    ports: ["8081:80"]
    healthcheck: {test: "true", interval: 7s}
    deploy: {replicas: 0}
networks:
  back: {attachable: true, ipam: {config: [{subnet: 10.7.0.0/24}]}}
configs:
  conf: {file: app.conf}
secrets:
  password: {file: password}
volumes:
  data:
END
old node update --label-add disk=ssd "$old_node" >/dev/null
old stack deploy --detach --resolve-image never -c "$work/shop.yml" shop >/dev/null
old service create -d --no-resolve-image --name agent --mode global --network host --stop-signal KILL \
  busybox:latest sleep 600 >/dev/null
source_runs() { [ "$(old service ps shop_app agent --format '{{.CurrentState}}' | grep -c ^Running)" = 2 ]; }
eventually 60 "the services under Docker" source_runs
old exec "$(old ps -q -f name=shop_app)" sh -c 'echo kept >/data/file'

# state CLIENT: changes whenever an object is written.
state() {
  "$1" service ls -q | sort | while read -r id; do "$1" service inspect -f '{{.ID}} {{json .Spec}}' "$id"; done
  "$1" network ls -q --filter scope=swarm | sort
  "$1" config ls -q | sort
  "$1" node inspect -f '{{json .Spec}}' self
}
source_state=$(state old) empty_state=$(state docker)
# The context names the host that has both daemons: as a source, that means Docker.
migrate() { laptop swarmctl migrate --from old "$@"; }
migrate --dry-run >"$work/plan"
is "the target after a dry run" "$empty_state" "$(state docker)"
finds -x 'create  service shop_front' "$work/plan" || fail "the plan lacks a service: $(<"$work/plan")"
fails 1 "the same swarm" laptop swarmctl migrate --from $package
migrate --save "$work/saved.json" >/dev/null

# The printed steps work as they are.
step() {
  grep -F "$1" "$work/plan" | PATH=$SWARM_BIN:$PATH DOCKER_HOST=$(oracle sock 1) SWARM_HOST=$(cluster sock 1) bash -e
}
fails 2 "skip    service shop_app: it needs secret shop_password" migrate
(cd "$work" && step 'docker exec' >FILE && step 'swarmctl secret create' >/dev/null && step 'tar -C /data')
migrate >/dev/null
eventually 30 "the migrated service" runs shop_app 1
is "the task's files" "setting=1 hunter2kept" \
  "$(ctl exec "$(ctl ps -q -f name=shop_app)" cat /etc/app.conf /run/secrets/password /data/file | xargs)"

# specs CLIENT: the definitions, with names in place of IDs and without empty fields.
specs() {
  local names
  names=$("$1" network inspect -f 's/{{.ID}}/NETWORK/' shop_back; "$1" config inspect -f 's/{{.ID}}/CONFIG/' shop_conf
    "$1" secret inspect -f 's/{{.ID}}/SECRET/' shop_password; "$1" node inspect -f 's/{{.ID}}/NODE/' self)
  { "$1" service inspect -f '{{json .Spec}}' shop_app shop_front
    "$1" service inspect agent | jq '.[0].Spec | del(.TaskTemplate.Networks[0].Target)'
    "$1" config inspect -f '{{json .Spec}}' shop_conf
    "$1" secret inspect -f '{{json .Spec}}' shop_password
    "$1" node inspect -f '{{json .Spec.Labels}}' self
    "$1" network inspect shop_back | jq '.[0] | {Name, Driver, Attachable, Internal, Labels, IPAM: .IPAM.Config}'
  } | sed "$names" | jq -S 'walk(if type == "object" then with_entries(select(.value | IN(null, false, {}, []) | not)) else . end)'
}
diff <(specs old) <(specs ctl) || fail "the definitions differ between Docker (<) and swarmd (>)"
is "the agent's network" host "$(ctl inspect -f '{{.HostConfig.NetworkMode}}' "$(ctl ps -q -f name=agent)")"

migrated_state=$(state docker)
is "a repeated migration" "0 copied, 7 already here, 0 skipped, 0 failed." "$(migrate | tail -1)"
is "the target after a repeated migration" "$migrated_state" "$(state docker)"
is "the source" "$source_state" "$(state old)"

ctl service rm shop_front >/dev/null
is "a migration from the file" "1 copied, 5 already here, 0 skipped, 0 failed." \
  "$(ctl migrate --from "$work/saved.json" --stack shop | tail -1)"
# The migrated stack is the one that its file describes.
sed -i "s/$old_node/$new_node/" "$work/shop.yml"
ctl stack plan --resolve-image never -c "$work/shop.yml" shop || fail "the stack file differs from the migrated stack"
