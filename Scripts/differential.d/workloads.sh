# The workloads of `Scripts/differential workloads`. In a script, `serve [PORT]` answers with $VERSION, which is 1 and then 2.
# shellcheck shell=bash disable=SC2016,SC2034,SC2154  # `workloads` sets $service and $mode, and reads the lists

together=(lock lock_start_first standby seeding slow_start debug_port_closes debug_port_dropped debug_port_start_first)
# These need the node's disk for themselves.
alone=(temporary_file temporary_file_in_reserve)
# The row of reference/defaults.md by which a workload's update may end otherwise than on Docker.
declare -A defaults=(
  [lock_start_first]="Closed ports in an update"
)

with_volume() { deploy --mount "type=volume,src=$service,dst=/data" "$@"; }
with_debug_port() { deploy --publish "mode=$mode,target=5005" "$@"; }

# Only the holder of a lock listens.
locked='until mkdir /data/lock 2>/dev/null; do sleep 0.5; done; trap "rmdir /data/lock; exit" TERM; serve & wait'
lock() { with_volume "$locked"; }
lock_start_first() { with_volume --update-order start-first "$locked"; }
# The delay lets the standby take over from the task that is replaced.
standby() { with_volume --replicas 2 "sleep 3; $locked"; }

# A database loads its first data with the server on loopback.
seeding() { with_volume '[ -e /data/seeded ] || timeout 90 httpd -f -p 127.0.0.1:80; touch /data/seeded; serve'; }
slow_start() { deploy 'sleep 75; serve'; }

debug_port_closes() { with_debug_port 'timeout 8 httpd -f -p 5005 & serve'; }
debugged='[ $VERSION = 2 ] || serve 5005 & serve'
debug_port_dropped() { with_debug_port "$debugged"; }
debug_port_start_first() { with_debug_port --update-order start-first "$debugged"; }

# leaving MEBIBYTES: a script that fills the disk up to that much for ten seconds.
leaving() {
  echo 'while [ $(($(stat -f -c "%a * %S" /tmp) >> 20)) -gt '"$1"' ]; do
    head -c 4194304 /dev/zero >>/tmp/sort || exit; usleep 20000; done; sleep 10; rm /tmp/sort; serve'
}
temporary_file() { deploy "$(leaving 200)"; }
temporary_file_in_reserve() { deploy "$(leaving 30)"; }

# These only create their services. moving.sh updates them, and takes their nodes away.
moving=(stateless_stack cache traefik portainer_agent nfs_replicas)
# A workload without a count has a task on each node.
declare -A task_counts=([stateless_stack]=4 [cache]=1 [traefik]=1 [nfs_replicas]=2)
# A probe gets an address and a port. The default asks for a page.
declare -A probes=([cache]=saves_key [traefik]=answers_ping)
endpoint_mode() { if [ "$mode" = ingress ]; then echo vip; else echo dnsrr; fi; }
# create PORT FLAGS... IMAGE [COMMAND...]
create() {
  on ctl 1 service create --detach --no-resolve-image --name "$service" --init --endpoint-mode "$(endpoint_mode)" \
    --publish "mode=$mode,target=$1" "${@:2}"
}

stateless_stack() {
  on ctl 1 stack deploy --detach --resolve-image never -c - "$service" <<YAML
x-base: &base {image: "busybox:latest", init: true, deploy: {replicas: 2, endpoint_mode: $(endpoint_mode)}}
services:
  web: {<<: *base, command: httpd -f -h /www, ports: [{target: 80, mode: $mode}]}
  worker: {<<: *base, command: "sh -c 'date >/tmp/started; exec sleep 1000d'"}
YAML
}

# Each probe makes Redis write to its image's VOLUME.
cache() { create 6379 redis:debian redis-server --protected-mode no; }
saves_key() { [ "$(printf 'SET key value\r\nSAVE\r\nQUIT\r\n' | on client timeout 5 busybox nc "$1" "$2" | grep -c OK)" = 3 ]; }

# conda-forge's Traefik needs no library, but it names the system's loader.
traefik() {
  local loader
  loader=$(ldd /bin/sh | awk '/ld-linux/ { print $1 }')
  create 80 --mount "type=bind,src=$traefik,dst=/traefik,readonly" --mount "type=bind,src=$loader,dst=$loader,readonly" \
    --mount "type=bind,src=$work/disk,dst=/var/log/traefik" \
    busybox:latest /traefik --global.checkNewVersion=false --global.sendAnonymousUsage=false --entryPoints.web.address=:80 \
    --ping.entryPoint=web --log.level=INFO --log.filePath="/var/log/traefik/$service.log" \
    --accessLog.addInternals --accessLog.filePath="/var/log/traefik/$service-access.log"
}
answers_ping() { on client curl -fs -m 2 -o /dev/null "http://$1:$2/ping"; }

# A script stands in for the agent. It has the agent's mode and mounts, and uploads a file into a volume.
portainer_agent() {
  create 80 --mode global --mount type=bind,src=/var/run/docker.sock,dst=/var/run/docker.sock \
    --mount type=bind,src=/var/lib/docker/volumes,dst=/var/lib/docker/volumes busybox:latest \
    sh -ec 'test -S /var/run/docker.sock; date >/var/lib/docker/volumes/browsed/_data/$HOSTNAME; exec httpd -f -h /www'
}

nfs_replicas() {
  create 80 --replicas 2 --mount "type=bind,src=$work/share,dst=/data" busybox:latest \
    sh -ec 'date >/data/$HOSTNAME; exec httpd -f -h /www'
}
