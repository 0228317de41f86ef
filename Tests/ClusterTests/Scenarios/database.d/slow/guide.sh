# shellcheck shell=bash disable=SC2154,SC2034
# The examples of databases.md. The first primary is on node 4, a worker.
# shellcheck source=Tests/ClusterTests/Scenarios/lib/replicas.sh
source "$root/Tests/ClusterTests/Scenarios/lib/replicas.sh"
unset "${!AWS_@}"
add_worker 4
import_image postgres-ha 1 2 3 4
import_image redis-sentinel 1 2 3
add_target offsite "$repository"
# Only placement by hand gives the slots the nodes that the page names.
for placed in 1:4 2:2 3:3; do
  for service in db etcd; do
    cluster ctl "${placed#*:}" volume create "postgres_$service-${placed%:*}" >/dev/null
    succeeds volume adopt --node "node${placed#*:}" "postgres_$service-${placed%:*}"
  done
done
# The nodes reach no mirror, and have the image already.
stand_in "--build --wait" "--resolve-image never --wait"
run_examples databases.md
replace_cluster
