# The objects of feature levels 2 to 5: how to create them, compare them, and show that they still work.
# Source it after objects.sh. `credentials` is the directory for the tokens' secrets.
# shellcheck disable=SC2154
in_bank=(--label com.docker.stack.namespace=bank)
restricted=("${in_bank[@]}" --user 65534 --cap-drop ALL)

# create_service NAME FLAGS...: a web server, unless `program` is another shell command.
create_service() {
  ctl service create --detach --quiet --no-resolve-image --stop-signal KILL --restart-delay 100ms --name "$@" \
    busybox:latest sh -c "${program:-exec httpd -f -p 80 -h /www}"
}
# reports PATH CONDITION: node 1's answer meets the jq condition.
reports() { api 1 "$1" | jq -e "$2" >/dev/null; }
# refuses PATTERN COMMAND...
refuses() {
  local output
  ! output=$("${@:2}" 2>&1) || fail "expected the error '$1', but this succeeded: ${*:2}"
  finds -E "$1" <<<"$output" || fail "expected the error '$1', found '$output'"
}
# with_token NAME ARGUMENTS...
with_token() { SWARMCTL_TOKEN=$(<"$credentials/$1.token") ctl "${@:2}"; }
has_audit_record() { api 1 "/swarmd/audit?action=$1" | finds .; }
# has_succeeded JOB RUNS: at least that many times.
has_succeeded() { reports "/swarmd/services/$1/runs" "[.Runs[] | select(.State == \"succeeded\")] | length >= $2"; }

create_extensions() {
  local on_node1=(--constraint node.hostname==node1)
  ctl token create --quiet --role deployer --stack bank --expires 17520h deployer >"$credentials/deployer.token"
  ctl token create --quiet --role admin --expires 1s expired >"$credentials/expired.token"
  ctl token create --quiet --role admin revoked >"$credentials/revoked.token"
  ctl token rm revoked
  ctl certificate-role set --role viewer --stack bank alice
  ctl policy set --default --share network:app
  ctl policy set --level restricted --allow host-port --memory 64M bank
  ctl policy image set --allow docker.io/library
  openssl ecparam -name prime256v1 -genkey | openssl pkey -pubout >"$CLUSTER_DIR/signer.pub"
  echo throw-away >"$CLUSTER_DIR/scanner-token"
  ctl policy image set --stack signed --allow 127.0.0.1:5000/team --require-digest --key "$CLUSTER_DIR/signer.pub" \
    --scanner http://127.0.0.1:1/check --scanner-token-file "$CLUSTER_DIR/scanner-token"
  # For a refusal in the audit log.
  refuses 'right|limited' with_token deployer token ls

  ctl network create --driver overlay --opt encrypted encrypted
  ctl network create --driver overlay --ipv6 dual-stack
  create_service keeper "${on_node1[@]}" --network encrypted --network dual-stack --persist-file /tmp/kept \
    --allow-from caller:80 --export east --ready-tcp 80 --container-shm-size 8m --restart-max-delay 1s \
    --api-role viewer --mount type=bind,source=/var/run/docker.sock,target=/api.sock
  program='exec sleep 1000000' create_service bank_suspect "${on_node1[@]}" "${restricted[@]}" --limit-memory 32M \
    --network app --mount type=volume,source=bank_files,target=/files
  create_service scaled --autoscale-max 2 --autoscale-memory 1k --autoscale-interval 1s
  program='echo dumped' create_service dump "${on_node1[@]}" --mode replicated-job --cron-schedule @yearly \
    --cron-timezone Europe/Berlin
  program=true create_service upload --mode replicated-job --cron-after dump
  ctl service trigger dump
  create_service revised --replicas 0 --env REVISION=1
  ctl service update --detach --env-add REVISION=2 revised
  ctl service update --detach --env-add REVISION=3 revised
  # A running canary would be rolled back after a reboot, so this one waits for a node.
  create_service canary --canary-steps 50%:manual --update-deadline off --fault-reset 1% --fault-for 168h
  eventually 60 "the canary's stable task" runs canary 1
  ctl service update --detach --env-add VERSION=2 --constraint-add node.labels.absent==true canary
  reports /swarmd/services/canary/rollout .Canary || fail "the update started no canary"

  eventually 60 "keeper to run" runs keeper 1
  in_service 1 keeper sh -c 'umask 027; echo persisted >/tmp/kept'
  eventually 60 "bank_suspect to run" runs bank_suspect 1
  ctl quarantine --reason "odd traffic" bank_suspect
  eventually 60 "the persisted file to be saved" has_audit_record persisted-file.create
  eventually 60 "the autoscaler's step" runs scaled 2
  eventually 60 "both jobs' runs" has_succeeded upload 1
}

# describe_extensions NODE: like describe_objects.
describe_extensions() {
  local service
  {
    api "$1" /swarmd/features | jq '{features: {LevelInUse}}'
    api "$1" /swarmd/tokens | jq '{tokens: INDEX(.Name)}'
    api "$1" /swarmd/certificate-roles | jq '{certificateRoles: INDEX(.Name)}'
    api "$1" /swarmd/policies | jq '{policies: INDEX(.Name)}'
    api "$1" /swarmd/image-policies | jq '{imagePolicies: .}'
    api "$1" /swarmd/quarantines | jq '{quarantines: INDEX(.ID)}'
    api "$1" /swarmd/peers | jq '{peers: map(del(.State, .LastContact, .Error)) | INDEX(.Name)}'
    api "$1" /swarmd/jobs | jq '{jobs: map(del(.NextRun) | .Runs |= INDEX(.Number)) | INDEX(.Name)}'
    api "$1" /swarmd/services/scaled/autoscaling | jq '{scalingDecisions: .Decisions}'
    api "$1" /swarmd/services/canary/rollout | jq '{rollout: del(.FaultsEnded)
      | del(.Canary | .CanaryTasks, .StableTasks, .UnansweredNodes)}'
    for service in revised store canary; do
      api "$1" "/swarmd/services/$service/history" | jq "{${service}History: .}"
    done
    api "$1" /swarmd/audit | jq -s '{audit: INDEX(.ID)}'
  } | jq -sS add
}

has_persisted_file() {
  [ "$(in_service 1 keeper sh -c 'cat /tmp/kept; stat -c %a /tmp/kept' | xargs)" = "persisted 640" ]
}
# This changes the objects. The task of `keeper` must have been replaced since create_extensions.
check_extensions() {
  local pid count address
  is "the services that the token shows" bank_suspect "$(with_token deployer service ls --format '{{.Name}}')"
  refuses 'right|limited' with_token deployer token ls
  refuses expired with_token expired whoami
  refuses revoked with_token revoked whoami
  refuses root-user create_service bank_root "${in_bank[@]}"
  refuses quota create_service bank_large "${restricted[@]}" --limit-memory 48M
  refuses 'allows only images from docker.io/library' ctl service create --detach --no-resolve-image 127.0.0.1:1/app
  refuses 'requires a digest' create_service signed_app --label com.docker.stack.namespace=signed

  ctl service update --detach --autoscale-max 3 scaled >/dev/null
  ctl service rollback --detach --to 1 revised >/dev/null
  reports /services/revised '.Spec.TaskTemplate.ContainerSpec.Env == ["REVISION=1"]' ||
    fail "the service did not return to its first revision"
  ctl service rollback --detach canary >/dev/null
  reports /services/canary '.Spec.TaskTemplate.Placement.Constraints | length == 0' ||
    fail "the canary did not return to the stable version"
  count=$(api 1 /swarmd/services/upload/runs | jq '.Runs | length')
  ctl service trigger dump >/dev/null

  eventually 60 "the persisted file in a new task" has_persisted_file
  pid=$(ctl container inspect --format '{{.State.Pid}}' "$(ctl ps --quiet --filter name=keeper)")
  is "the role of the service's socket" viewer \
    "$(curl -fsS -m 30 --unix-socket "/proc/$pid/root/api.sock" http://localhost/swarmd/whoami | jq -r .Role)"
  eventually 30 "a key for the encrypted network" reports /swarmd/encryption 'any(.Nodes[]; .PublicKey | length > 0)'

  eventually 60 "a restricted task without new privileges" in_service 1 bank_suspect grep 'NoNewPrivs:.1' /proc/1/status
  address=$(api 1 /services/web | jq -r '.Spec.TaskTemplate.Networks[0].Target as $app
    | .Endpoint.VirtualIPs[] | select(.NetworkID == $app).Addr | split("/")[0]')
  eventually 60 "web to answer a task" in_service 1 store nc -w 1 "$address" 80 -e true
  ! in_service 1 bank_suspect nc -w 1 "$address" 80 -e true 2>/dev/null || fail "a quarantined task reaches web"
  ctl quarantine --release bank_suspect >/dev/null
  eventually 30 "web to answer the released task" in_service 1 bank_suspect nc -w 1 "$address" 80 -e true

  eventually 60 "another run of both jobs" has_succeeded upload $((count + 1))
  eventually 60 "another step of the autoscaler" reports /services/scaled '.Spec.Mode.Replicated.Replicas == 3'
}
