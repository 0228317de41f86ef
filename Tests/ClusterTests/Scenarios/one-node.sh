# Runs the scenarios that have the line `share_one_node` on one cluster. Each starts without services or other objects.
source "$(dirname "$0")/common.sh"
# shellcheck source=Tests/ClusterTests/Scenarios/lib/sequence.sh
source "$(dirname "$0")/lib/sequence.sh"
sharing=()
while read -r file; do ! is_selected "${file##*/}" || sharing+=("$file"); done < <(
  grep -lx share_one_node "$(dirname "$0")"/*.sh)
[ ${#sharing[@]} != 0 ] || fail "no scenario shares the node"

# remove_all KIND [FILTER...]
remove_all() { docker "$1" ls -q "${@:2}" | xargs -r "$root/Scripts/cluster" docker 1 "$1" rm; }
remove_objects() {
  remove_all service || return
  docker ps -aq | xargs -r "$root/Scripts/cluster" docker 1 rm -f || return
  remove_all secret && remove_all config && remove_all volume && docker network prune -f &&
    [ "$(docker network ls --format '{{.Name}}' | sort | xargs)$(docker ps -aq)" = "bridge host ingress none" ]
}

await_removal() { [ -z "$later_parts" ] || eventually 20 "the objects to be removed" remove_objects; }
run_in_sequence share_one_node await_removal "${sharing[@]}"
