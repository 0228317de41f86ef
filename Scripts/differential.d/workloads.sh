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
