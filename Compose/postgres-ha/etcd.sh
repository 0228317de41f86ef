#!/bin/bash
# Starts an etcd member. One that has lost its data must leave the cluster, and join as a new member.
set -euo pipefail
address=http://$HOSTNAME:2380
member() { etcdctl --endpoints etcd-1:2379,etcd-2:2379,etcd-3:2379 member "$@"; }

# This needs both other members, so empty members never form a second cluster.
rejoin() {
  local id
  id=$(member list | awk -F ', ' -v address="$address" '$4 == address { print $1 }') || return
  [ -z "$id" ] || member remove "$id" || return
  member add "$HOSTNAME" --peer-urls "$address"
}

state=new
# swarmd sets the generation once a volume has been moved, restored or given up.
if [[ -n ${SWARMD_VOLUME_GENERATION:-} && ! -d /data/etcd/member/wal ]]; then
  state=existing
  until rejoin; do
    echo "$HOSTNAME has lost its data, and waits for the other two members"
    sleep 2
  done
fi

exec etcd --name "$HOSTNAME" --data-dir /data/etcd --log-level warn --auto-compaction-retention 1h \
  --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls "http://$HOSTNAME:2379" \
  --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls "$address" --initial-cluster-state $state \
  --initial-cluster etcd-1=http://etcd-1:2380,etcd-2=http://etcd-2:2380,etcd-3=http://etcd-3:2380
