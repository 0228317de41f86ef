#!/bin/sh
# Builds, plans and deploys a stack, waits for it, and rolls it back if it fails.
#   deploy.sh [--plan] STACK FILE...      --plan stops after the plan, and changes no service
# Environment:
#   SWARM_HOST       a manager: tcp://HOST:2376, ssh://USER@HOST or unix://PATH
#   SWARMCTL_TOKEN   a deployer's token for STACK; optional with unix://
#   SWARM_CA         for tcp://, the certificate of the manager's CA: its text, or its file's path
#   DEPLOY_TIMEOUT   for the deployment, and again for a rollback (10m)
#   DEPLOY_REGISTRY, DEPLOY_REGISTRY_USER, DEPLOY_REGISTRY_PASSWORD
#                    a login for this run only, in place of those that the job has from `docker login`
#   DEPLOY_REGISTRY_AUTH   false keeps logins out of the services, for nodes that have their own (true)
# Exit status: 0 deployed; 1 failed, and the stack is unchanged or back at the last revision that converged; 2 usage;
# 3 failed, and the stack needs attention. A rollback also undoes changes that were made by hand since that revision.
set -eu

stop() { echo "deploy.sh: $2" >&2; exit "$1"; }
plan_only=false
if [ "${1:-}" = --plan ]; then plan_only=true; shift; fi
[ $# -ge 2 ] || stop 2 "usage: deploy.sh [--plan] STACK FILE..."
stack=$1 timeout=${DEPLOY_TIMEOUT:-10m}
shift
for file; do set -- "$@" --compose-file "$file"; shift; done
[ -n "${SWARM_HOST:-}" ] || stop 2 "SWARM_HOST is not set. Set it to a manager's address, such as tcp://manager1:2376."
[ -n "${SWARMCTL_TOKEN:-}" ] || [ "${SWARM_HOST%%:*}" = unix ] ||
  stop 2 "SWARMCTL_TOKEN is not set. Make one with 'swarmctl token create --role deployer --stack $stack NAME'."

case $timeout in *[0-9][hms] | *[0-9]ms) ;; *) stop 2 "DEPLOY_TIMEOUT is $timeout. Give it a unit, as in 10m or 90s." ;; esac
auth=${DEPLOY_REGISTRY_AUTH:-true}
case $auth in true | false) ;; *) stop 2 "DEPLOY_REGISTRY_AUTH is $auth. Set it to true or false." ;; esac
registry=${DEPLOY_REGISTRY:-} user=${DEPLOY_REGISTRY_USER:-} password=${DEPLOY_REGISTRY_PASSWORD:-}
if [ -n "$registry$user$password" ] && { [ -z "$registry" ] || [ -z "$user" ] || [ -z "$password" ]; }; then
  stop 2 "set all of DEPLOY_REGISTRY, DEPLOY_REGISTRY_USER and DEPLOY_REGISTRY_PASSWORD, or none."
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
ca=${SWARM_CA:-}
case $ca in *-----BEGIN*) printf '%s\n' "$ca" >"$work/ca.pem"; ca=$work/ca.pem ;; esac
ctl() {
  case $SWARM_HOST in
    tcp://*) swarmctl --tlsverify ${ca:+--tlscacert "$ca"} "$@" ;;
    *) swarmctl "$@" ;;
  esac
}
# Prints nothing for a stack without revisions, and fails if the manager cannot be asked.
newest_revision() {
  if ctl stack history --format '{{.Revision}} {{.Outcome}}' "$stack" >"$work/history" 2>"$work/error"; then
    sed -n '1s/ .*//p' "$work/history"
  elif ! grep -q 'no stored revisions' "$work/error"; then
    cat "$work/error" >&2
    return 1
  fi
}
# Prints a line for each service that does not work, and for each update that has not completed.
troubles() {
  ctl stack services --format '{{.Name}} {{.Verdict}}' "$stack" >"$work/services" 2>/dev/null || return 1
  [ -s "$work/services" ] || return 0
  grep -Ev ' (healthy|running|completed|scheduled|stopped|external)$' "$work/services" || true
  # shellcheck disable=SC2046  # names have no spaces
  ctl service inspect --format '{{with .UpdateStatus}}{{$.Spec.Name}} {{.StartedAt}} {{.State}}{{end}}' \
    $(cut -d ' ' -f 1 "$work/services") >"$work/updates" || return 1
  grep -Ev '^$| completed$' "$work/updates" || true
}

if [ -n "$registry" ]; then
  echo "== Log in to $registry"
  # The login must not stay on a shared runner.
  export DOCKER_CONFIG="$work/config"
  ctl login --username "$user" --password-stdin "$registry" >"$work/log" 2>&1 <<END ||
$password
END
    stop 1 "the login to $registry failed. Nothing was changed. $(cat "$work/log")"
fi

echo "== Build and plan"
status=0
ctl stack plan --build --prune --with-registry-auth="$auth" "$@" "$stack" || status=$?
[ $status = 0 ] || [ $status = 2 ] || stop 1 "stack $stack could not be built or planned. Nothing was changed."
if $plan_only; then exit 0; fi

echo "== Deploy"
before=$(newest_revision) || stop 1 "the revisions of stack $stack could not be read. Nothing was changed."
troubles >"$work/old-troubles" || true
{
  status=0
  ctl stack deploy --build --prune --with-registry-auth="$auth" --wait --timeout "$timeout" "$@" "$stack" 2>&1 ||
    status=$?
  echo $status >"$work/status"
} | tee "$work/log"
if [ "$(cat "$work/status")" = 0 ]; then exit 0; fi

after=$(newest_revision) || stop 3 "the deployment of stack $stack failed, and the manager does not answer."
if [ "$after" = "$before" ] && [ "$(cat "$work/status")" = 1 ] && grep -qx 'Nothing was changed.' "$work/log"; then
  stop 1 "the deployment of stack $stack was refused. Nothing was changed."
fi
# A part of the files may not have been applied, as after a failed image lookup. A rollback would only stop good tasks.
if [ "$(cat "$work/status")" = 3 ] && troubles >"$work/troubles" && ! grep -qvxFf "$work/old-troubles" "$work/troubles"
then
  stop 3 "stack $stack is not as its files say, but the deployment broke no service. It was not rolled back."
fi
[ "$after" != "$before" ] || stop 3 "the deployment of stack $stack failed, and stored no revision to roll back."
[ -n "$before" ] || stop 3 "the first deployment of stack $stack failed. It is left in place for 'swarmctl explain'."
good=$(sed -n '2,$s/ converged$//p' "$work/history" | head -n 1)
[ -n "$good" ] ||
  stop 3 "the deployment of stack $stack failed, and no earlier revision is known to have worked. It is left in place."
echo "== Roll back to revision $good"
# A volume that only the failed revision mounts must not keep the stack on it. Its data stays on its node.
ctl stack rollback --to "$good" --accept-data-loss --with-registry-auth="$auth" --wait --timeout "$timeout" \
  "$stack" ||
  stop 3 "the deployment of stack $stack failed, and so did the rollback to revision $good."
stop 1 "the deployment of stack $stack failed, and was rolled back to revision $good."
