# shellcheck shell=bash disable=SC2154  # common.sh sets $root
# Docker Engine beside the test cluster, and a folder $work. Both go when the scenario ends.
oracle() { CLUSTER_NAME=$CLUSTER_NAME-o CLUSTER_DIR=$CLUSTER_DIR-oracle "$root/Scripts/trials.d/docker-cluster" "$@"; }
work=$(mktemp -d)
clean_up() {
  local status=$?
  oracle down >/dev/null || status=1
  rm -rf "$work"
  set +e; (exit "$status"); finish
}
trap clean_up EXIT
