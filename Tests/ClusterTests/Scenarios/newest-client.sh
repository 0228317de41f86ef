# Docker's newest client runs each of its swarm verbs in every form of output, and the newest Compose its everyday ones.
# It fails if the client's help has a verb, or an option for a form of output, that was not run.
source "$(dirname "$0")/common.sh"
has_program micromamba "the newest Docker client" || exit 0
use_newest_client
parts=$(dirname "$0")/newest-client work=$CLUSTER_DIR/work
cluster up 1 >/dev/null
cluster add 2 >/dev/null
mkdir "$work"
export DOCKER_CONFIG=$work/config

# run ARGS...: the client on the node `$on`. Both of its streams go to $work/out.
run() {
  echo "$* " >>"$work/ran"
  DOCKER_HOST=unix://$CLUSTER_DIR/n${on:-1}/swarmd.sock timeout 120 "${client:-docker}" "$@" >"$work/out" 2>&1
}
# says PATTERN WHAT: the last output has a line with that pattern, and no sign of a field that the client missed.
says() {
  if ! finds -E -e "$1" "$work/out" || finds -E 'invalid (IP|Prefix|port)|<no value>|%!.\(|no effect' "$work/out"; then
    fail "$2: expected '$1', found: $(head -c 1500 "$work/out")"
  fi
}
# succeeds ARGS..., shows PATTERN ARGS..., refuses PATTERN ARGS...
succeeds() { run "$@" || fail "$*: $(tail -5 "$work/out")"; }
shows() { succeeds "${@:2}"; says "$1" "${*:2}"; }
refuses() { if run "${@:2}"; then fail "${*:2} succeeded"; fi; says "$1" "${*:2}"; }
# prints TEXT ARGS...: that is the whole output, with its lines sorted and joined by spaces.
prints() { succeeds "${@:2}"; is "${*:2}" "$1" "$(LC_ALL=C sort "$work/out" | paste -sd' ')"; }
# lists PATTERN ARGS...: as a table, as JSON and as IDs.
lists() {
  shows "$1" "${@:2}"
  shows "$1" "${@:2}" --format json
  jq -e . "$work/out" >/dev/null || fail "${*:2} printed no JSON"
  shows '^[a-z0-9_-]+$' "${@:2}" --quiet
}
# inspects NAME KIND: as JSON and for people.
inspects() { shows "\"$1\"" "$2" inspect --format json "$1"; shows "[Nn]ame:\s+$1$" "$2" inspect --pretty "$1"; }

for part in swarm objects services stacks engine; do
  echo "== $part (at $SECONDS s)"
  # shellcheck source=/dev/null
  source "$parts/$part.sh"
done

help() { command docker "$@" --help; }
names_under() { sed -n "/^$1:/,/^$/s/^  \([a-z-]*\) .*/\1/p"; }
groups=$(help | names_under "Swarm Commands")
finds -x service <<<"$groups" || fail "the client's help has no section of swarm commands"
for group in $groups network volume system; do
  verbs=$(help "$group" | names_under Commands)
  [ -n "$verbs" ] || fail "the help of $group lists no verbs"
  for verb in $verbs; do
    forms=$(help "$group" "$verb" | sed -nE 's/^ +(-., )?(--(format|pretty|verbose|quiet|no-trunc|filter)) .*/\2/p')
    for form in "" $forms; do
      finds -E "^$group $verb ${form:+(.* )?$form }" "$work/ran" || fail "not run here: docker $group $verb $form"
    done
  done
done

echo "== compose (at $SECONDS s)"
# shellcheck source=/dev/null
source "$parts/compose.sh"
