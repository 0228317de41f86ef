#!/usr/bin/env bash
# Ten Compose projects run unedited on three nodes from checkouts that are deleted, through drains, an edit and a rollback.
# They have the shapes of popular public projects. PROJECTS="site redis" runs only those.
# shellcheck source=Tests/ClusterTests/Scenarios/lib/parts.sh
source "$(dirname "$0")/lib/parts.sh"
scenarios=$root/Tests/ClusterTests/Scenarios
has_program micromamba "the ten projects" || exit 0
read -ra projects <<<"${PROJECTS:-site proxy certbot postgres redis metrics flask tls gallery shop}"
step() { echo "== $* (at $SECONDS s)"; }

# for_each FUNCTION ARGS...: calls `FUNCTION PROJECT ARGS...` for all projects side by side.
for_each() {
  local project jobs=() failed=() index
  for project in "${projects[@]}"; do
    "$1" "$project" "${@:2}" >"$work/$project.output" 2>&1 &
    jobs+=($!)
  done
  for index in "${!jobs[@]}"; do wait "${jobs[index]}" || failed+=("${projects[index]}"); done
  for project in "${failed[@]}"; do
    tail -n 20 "$work/$project.output"
    ctl stack ps --no-trunc "$project" || true
    for service in $(ctl stack services --format '{{.Name}}' "$project"); do ctl service logs --tail 10 "$service" || true; done
  done
  [ ${#failed[@]} = 0 ] || fail "$* for ${failed[*]}"
}
commit() { git add --all && git -c user.name=test -c user.email=test@example.com commit -q -m "$1"; }
publish() {
  cp -r "$scenarios/projects/$1" "$laptop/$1.origin"
  cd "$laptop/$1.origin"
  git init -q -b main
  commit first
}
# check_out PROJECT UMASK: enters a new clone, and follows the project's instructions.
check_out() {
  umask "$2"
  checkout=$laptop/$1-$2
  git clone -q "$laptop/$1.origin" "$checkout"
  cd "$checkout"
  [ ! -e setup.sh ] || ./setup.sh
}
# on_checkout PROJECT VERB FLAGS...: runs that verb of `stack` with the files that Compose would read.
on_checkout() {
  local file files=()
  for file in {,docker-}compose{,.override}.y{,a}ml; do [ ! -e "$file" ] || files+=(-c "$file"); done
  ctl stack "$2" --build --resolve-image never "${files[@]}" "${@:3}" "$1"
}
deploy_and_delete() {
  on_checkout "$1" deploy --wait --timeout 10m
  cd /
  rm -rf "$checkout"
}

shows() { local text; text=$("$1_edition") && [ "$(grep -o 'edition-[0-9]' <<<"$text" | sort -u)" = "edition-$2" ]; }
has_data() { [ "$("$1_data" | xargs)" = "${expected_data[$1]}" ]; }
# works PROJECT EDITION
works() {
  eventually 60 "$1 to show edition $2" shows "$@"
  eventually 30 "$1 to have its data" has_data "$1"
}
tasks() { ctl stack ps --quiet --filter desired-state=running "$1" | sort; }
is_empty() { [ -z "$(cluster ctl "$1" ps --quiet)" ]; }

start() {
  check_out "$1" 022
  deploy_and_delete "$1"
  eventually 60 "$1 to show edition 1" shows "$1" 1
  "$1_write"
  works "$1" 1
}
# repeat PROJECT UMASK
repeat() {
  local before
  before=$(tasks "$1")
  check_out "$1" "$2"
  on_checkout "$1" plan
  deploy_and_delete "$1"
  is "the tasks of $1" "$before" "$(tasks "$1")"
}
edit() {
  cd "$laptop/$1.origin"
  git grep -lz edition-1 | xargs -0 sed -i s/edition-1/edition-2/
  commit second
  check_out "$1" 027
  deploy_and_delete "$1"
  works "$1" 2
}
roll_back() {
  ctl stack rollback --wait --timeout 10m "$1"
  works "$1" 1
}

cluster up 3 >/dev/null
# The edge's set-up has a trap of its own.
(
  step "the ACME server and the images"
  node_count=0
  # shellcheck source=Tests/ClusterTests/Scenarios/delivery.d/edge/setup.sh
  source "$scenarios/delivery.d/edge/setup.sh"
  # shellcheck source=Tests/ClusterTests/Scenarios/projects/images.sh
  source "$scenarios/projects/images.sh"
  # shellcheck source=Tests/ClusterTests/Scenarios/projects/checks.sh
  source "$scenarios/projects/checks.sh"
  export KEYS=$work
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=dav \
    -addext subjectAltName=DNS:dav.example.com -keyout "$KEYS/server.key" -out "$KEYS/server.crt" 2>/dev/null
  # Each node has its own /run, so none sees the checkouts.
  laptop=$(mktemp -d /run/swarm-test-XXXXXX)
  trap 'rm -rf "$laptop"; signal_own KILL "${servers[@]}"' EXIT

  step "the first deployment"
  for_each publish
  for_each start
  is "the bind mounts" "" "$(api 1 /services | jq -r '.[].Spec.TaskTemplate.ContainerSpec.Mounts[]? | select(.Type == "bind")')"
  for number in 1 2 3; do
    step "draining node $number"
    ctl node update --availability drain node$number >/dev/null
    eventually 120 "node $number to be empty" is_empty $number
    for_each works 1
    ctl node update --availability active node$number >/dev/null
  done
  step "unchanged checkouts with other umasks"
  for_each repeat 077
  for_each repeat 002
  step "an edit"
  for_each edit
  step "a rollback"
  for_each roll_back
  is_consistent 1
  step "done"
)
