# The examples of backups.md, with Debian's PostgreSQL on node 2. Node 1 then starts a new swarm.
# shellcheck shell=bash disable=SC2154
# shellcheck source=Tests/ClusterTests/Scenarios/lib/volumes.sh
source "$root/Tests/ClusterTests/Scenarios/lib/volumes.sh"
unset "${!AWS_@}" RESTIC_PASSWORD_FILE
replace_swarm() {
  ctl swarm leave --force >/dev/null
  ctl swarm init --advertise-addr 198.18.0.11 >/dev/null
}
# No scheduled backup or verification may come between the steps.
postpone_schedules() { sed -i 's/ \* \* \*"$/ 29 2 *"/' "$example_home/stack.yml"; }

"$root/Scripts/trials.d/database-image" "$(cluster sock 2)"
# The official image has this default.
container=$(cluster ctl 2 create --env POSTGRES_HOST_AUTH_METHOD=scram-sha-256 postgres:debian)
cluster ctl 2 commit "$container" postgres:17 >/dev/null
availability pause node1
availability pause node3
stand_in /mnt/backups "$repository"
run_examples backups.md
cluster down >/dev/null
start_managers
