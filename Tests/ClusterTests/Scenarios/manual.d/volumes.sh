# The examples of volumes.md: a volume starts on node 2 and moves to node 3, which then crashes.
# shellcheck shell=bash disable=SC2154
# shellcheck source=Tests/ClusterTests/Scenarios/lib/volumes.sh
source "$root/Tests/ClusterTests/Scenarios/lib/volumes.sh"
lose_node() {
  stand_in "$(grep -oP -- '--force --copy \K\w+' "$example_page")" "$(volume notes_data '.OldCopies[0].ID')"
  availability active node1
  cluster kill 3 >/dev/null
  await_volume notes_data '.State == "lost"'
}
availability pause node1
availability pause node3
run_examples volumes.md
cluster down >/dev/null
start_managers
