# The objects of feature level 17, and what else release 0.5 was the first to store. Source it after applications.sh.
# shellcheck disable=SC2016,SC2154
in_guard=(--label com.docker.stack.namespace=guard --constraint node.hostname==node1)

deploy_past() { RUN=$1 ctl stack deploy --quiet --resolve-image never -c "$objects_dir/past.yml" "${@:2}" past; }
past_is_rolled_back() { reports /services/past_web '.UpdateStatus.State == "rollback_completed"'; }
# The second revision has no wait, so the third records its outcome.
create_outcomes() {
  # The default would drop a recorded task as soon as a reboot adds one.
  ctl swarm update --task-history-limit 20
  deploy_past 'sleep 1000000' --wait --timeout 120s
  deploy_past first-typo
  eventually 60 "the rollback of the second revision" past_is_rolled_back
  refuses 'rolled back|failed' deploy_past second-typo --wait --timeout 120s
  eventually 60 "the rollback of the third revision" past_is_rolled_back
}

# A primary that warns, with a sidecar's volume. The deployer's backup follows another, so it is an extra one.
create_primary() {
  local probe='printf "Swarmd-Warning: cannot commit\r\n\r\n"'
  program="mkdir /www/cgi-bin; printf '#!/bin/sh\n%s\n' '$probe' >/www/cgi-bin/role; chmod +x /www/cgi-bin/role
    echo kept >>/data/rows; exec httpd -f -p 80 -h /www" create_service guard_db "${in_guard[@]}" \
    --mount 'source=guard_rows{{.Task.Slot}},target=/data' --primary-http 80/cgi-bin/role --backup-target offsite \
    --backup-keep 1 --volume-single-writer --disruption-max 1
  program='exec sleep 1000000' create_service guard_cache --label com.docker.stack.namespace=guard --sidecar-of guard_db \
    --mount source=guard_cache,target=/cache
  await_volume guard_rows1 '.Users[0].Running'
  await_volume guard_cache '.Users[0].Running'
  eventually 60 "the primary's warning" primary_warns
  ctl token create --quiet --role deployer --stack guard guard >"$credentials/guard.token"
  volume_verb backup guard_rows1
  SWARMCTL_TOKEN=$(<"$credentials/guard.token") volume_verb backup guard_rows1
}
primary_warns() { { ctl explain guard_db || true; } | finds 'cannot commit'; }

create_successor() {
  local mount=(--mount 'source=guard_files,target=/files')
  create_service guard_old "${in_guard[@]}" "${mount[@]}" --replicas 0
  create_service guard_new "${in_guard[@]}" "${mount[@]}" --volume-wait-for guard_old
  eventually 60 "the successor to wait" successor_waits
}
successor_waits() { ctl service ps --no-trunc --filter desired-state=running --format '{{.Error}}' guard_new | finds guard_old; }

# Like `canary`, it waits for a node.
create_retargeted_canary() {
  create_service retargeted --publish 8086:80 --canary-steps 50%:manual --update-deadline off
  eventually 60 "the stable task with the first target port" runs retargeted 1
  ctl service update --detach --publish-rm 80 --publish-add 8086:81 --env-add PORT=81 \
    --constraint-add node.labels.absent==true retargeted
  reports /swarmd/services/retargeted/rollout .Canary || fail "the other target port started no canary"
}

create_safeguards() {
  # Nothing listens at that driver's address, so the lines stay in the buffers.
  ctl swarm update --log-driver central
  ctl stack deploy --quiet --resolve-image never --wait --timeout 120s -c "$objects_dir/guard.yml" guard
  create_outcomes
  create_primary
  create_successor
  create_retargeted_canary
  program='echo central line; exec sleep 1000000' create_service leaky --constraint node.hostname==node1 --network app \
    --publish 8088:80 --publish-address 198.18.0.0/24
  eventually 60 "leaky to run" runs leaky 1
  ctl quarantine --egress --reason "odd connections" leaky
  ctl policy image set --stack advised --scanner http://127.0.0.1:1/check --scanner-mode warn
  ctl policy image set --stack scanner --scanner http://127.0.0.1:1/check --scanner-exempt-stack scanner
}

# describe_safeguards NODE: like describe_objects. The quarantine, the scanners and the log driver are described already.
describe_safeguards() {
  {
    api "$1" /swarmd/services/retargeted/rollout |
      jq '{retargetedRollout: del(.Canary | .CanaryTasks, .StableTasks, .UnansweredNodes)}'
    api "$1" /swarmd/stacks/past | jq '{outcomes: [.Revisions[].Outcome]}'
    api "$1" /swarmd/volumes/guard_rows1/backups | jq '{extraSnapshots: .}'
  } | jq -sS add
}

# has_names SERVICE NAMES: the DNS names in the certificate of its task.
has_names() {
  [ "$(in_service 1 "$1" cat /run/identity/svid.pem | openssl x509 -noout -ext subjectAltName |
    grep -oP 'DNS:\K[^,]+' | sort | xargs)" = "$2" ]
}
leaky_reaches() { in_service 1 leaky nc -w 1 "$@" -e true; }
check_egress_quarantine() {
  serve_in_background client busybox httpd -f -p 9003 -h "$objects_dir"
  eventually 30 "the server outside" cluster run 1 busybox nc -w 1 198.18.0.200 9003 -e true
  eventually 60 "web to answer a task whose egress is closed" leaky_reaches web 80
  ! leaky_reaches 198.18.0.200 9003 2>/dev/null || fail "a task whose egress is closed reaches a server outside"
  ctl quarantine --release leaky >/dev/null
  eventually 30 "the released task's egress" leaky_reaches 198.18.0.200 9003
  stop_servers
}

# This changes the objects.
check_safeguards() {
  is "the role of the token that made the extra backup" deployer "$(with_token guard whoami --format '{{.Role}}')"
  eventually 60 "a certificate without the contested name" has_names guard_blog_web "guard_blog_web"
  eventually 60 "a certificate without the short name" has_names guard_vpn "guard_vpn"
  eventually 60 "the independent sidecar" in_service 1 guard_client nc -w 1 127.0.0.1 80 -e true
  ! { ctl doctor || true; } | grep 'failover of guard_fallback' || fail "the failover no longer checks its callers"
  check_egress_quarantine
  is "the default log driver of a task" "syslog swarm" "$(ctl container inspect "$(ctl ps --quiet --filter 'name=^leaky\.')" |
    jq -r '.[0].HostConfig.LogConfig | "\(.Type) \(.Config["syslog-format"])"')"
  refuses 'Revision 2 of stack past failed' ctl stack rollback --dry-run past
  # The scanner does not answer, so only the exemption admits this.
  create_service scanner_app --replicas 0 --label com.docker.stack.namespace=scanner >/dev/null

  eventually 60 "the first target port beside the canary" serves http://198.18.0.11:8086 "hello from busybox"
  ctl service rollback --detach retargeted >/dev/null
  reports /services/retargeted '.Spec.EndpointSpec.Ports | map(.TargetPort) == [80]' ||
    fail "the canary did not return to the first target port"
  refuses single-writer create_service guard_rival "${in_guard[@]}" --mount source=guard_rows1,target=/data
  eventually 60 "the successor to wait" successor_waits
  ctl service rm guard_old >/dev/null
  eventually 60 "the successor" runs guard_new 1
}
# Not for a restored swarm, which has no volumes.
check_safeguard_data() {
  eventually 60 "the primary's warning" primary_warns
  eventually 60 "the sidecar with its volume" in_service 1 guard_cache test -d /cache
  is "the snapshot that counts for backup.keep, and the extra one" 2 "$(ctl volume backups --quiet guard_rows1 | wc -l)"
}

# hold_user_chain NODE PORT: gives the stopped node a rule in DOCKER-USER that would block the port, and no jump to it.
# Its data directory then looks like that of release 0.4, so release 0.5 holds the rule back when it starts.
hold_user_chain() {
  rm "$CLUSTER_DIR/n$1/data/docker-user-held"
  cluster run "$1" iptables -D FORWARD -j DOCKER-USER
  block_in_user_chain "$@"
}
block_in_user_chain() { cluster run "$1" iptables -I DOCKER-USER -p tcp -m conntrack --ctorigdstport "$2" -j DROP; }
holds_user_chain() { finds '^iptables-' "$CLUSTER_DIR/n$1/data/docker-user-held"; }
jumps_to_user_chain() { cluster run "$1" iptables -S FORWARD | finds DOCKER-USER; }
