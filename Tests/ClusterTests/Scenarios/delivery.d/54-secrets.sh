# shellcheck shell=bash disable=SC2154
# `secret rotate` beside stacks, Docker's client, roles and a quarantine. SecretRotationTests has failures and canaries.
work=$(mktemp -d "$CLUSTER_DIR/secrets-XXXXXX")
cat >"$work/stack.yml" <<'END'
version: "3.8"
services:
  web:
    image: busybox:latest
    command: [sleep, "1000"]
    stop_signal: SIGKILL
    secrets: [key]
    deploy: {update_config: {monitor: 100ms}, rollback_config: {monitor: 100ms}}
  migrate:
    image: busybox:latest
    command: ["true"]
    secrets: [key]
    deploy: {mode: replicated-job}
secrets:
  key: {file: ./key}
END
sed 's|file: ./key|external: true, name: vault_key|' "$work/stack.yml" >"$work/external.yml"
deploy() { ctl stack deploy --resolve-image never -c "$work/${2:-stack}.yml" "$1" 2>&1; }
via=$(follower)
rotate() { printf %s "$1" | cluster ctl "$via" secret rotate --quiet "${@:2}" vault_key - >/dev/null; }
value() { ctl service exec "$1" cat /run/secrets/key; }
has_value() { [ "$(value "$1")" = "$2" ]; }
tasks() { ctl service ps --quiet "$@" | sort; }
# replaces_task CMD...: the task that CMD starts has the value `three`.
replaces_task() {
  local old
  old=$(ctl service exec vault_web hostname)
  "$@" >/dev/null
  eventually 30 "a new task after $*" ctl service exec vault_web sh -c "test \$(hostname) != $old"
  is "the value after $*" three "$(value vault_web)"
}
for version in one two; do
  printf %s $version >"$work/key"
  deploy vault >/dev/null
  eventually 30 "the value $version" has_value vault_web $version
done

echo "-- a rotation by the stack's deployer, and its repetition"
deployer=$(ctl token create -q --role deployer --stack vault vault-deployer)
refused 'right|role' as "$(ctl token create -q --role viewer vault-viewer)" rotate three
refused 'is empty' rotate ''
refused 'not found' ctl secret rotate absent "$work/key"
before=$(tasks vault_migrate)
as "$deployer" rotate three --detach
as "$deployer" rotate three
is "the new value" three "$(value vault_web)"
is "the job's tasks" "$before" "$(tasks vault_migrate)"
ctl audit | finds 'secret.rotate .*vault_key' || fail "the rotation has no audit record"
! api 1 /secrets | finds Retired || fail "the API shows fingerprints"

echo "-- the old file, and rollbacks"
before=$(tasks vault_web vault_migrate)
deploy vault | finds 'vault_key keeps its current value' || fail "the old file gave no warning"
refused 'rotation has replaced' cluster docker 1 stack deploy --resolve-image never -c "$work/stack.yml" vault
rotate three
is "the tasks" "$before" "$(tasks vault_web vault_migrate)"
replaces_task ctl stack rollback vault
replaces_task cluster docker 1 service rollback --detach vault_web

echo "-- another stack's service, and its quarantine"
deploy guest external >/dev/null
eventually 30 "the external secret" has_value guest_web three
refused 'outside your stacks' as "$deployer" rotate four
ctl quarantine guest_web >/dev/null
refused 'old value is still in guest_web.1' rotate four
is "the values during the quarantine" "four three" "$(value vault_web) $(value guest_web)"
ctl quarantine --release guest_web >/dev/null
rotate four
is "the value after the release" four "$(value guest_web)"
ctl stack rm --wait guest >/dev/null
ctl service update --detach --label-add com.swarmd.api.role=admin \
  --mount-add type=bind,source=/var/run/docker.sock,target=/var/run/docker.sock vault_web >/dev/null
refused 'cannot update a service' as "$deployer" rotate five
ctl stack rm vault >/dev/null
ctl token rm vault-deployer vault-viewer >/dev/null
