# shellcheck shell=bash
# The progress of a pull on another node, `service restart` and `explain STACK`.
work=$CLUSTER_DIR/restart
image=127.0.0.1:5025/slow:1
mkdir -p "$work/root"
tar -C "$work/root" -xf "$CLUSTER_DIR/busybox.tar"
cat >"$work/registry.yml" <<END
version: 0.1
storage: {filesystem: {rootdirectory: $work/storage}}
http: {addr: "${image%/*}"}
END
serve_in_background run 3 docker-registry serve "$work/registry.yml"
eventually 10 "the registry answers" cluster run 3 curl -sf "http://${image%/*}/v2/"

# publish VERSION: moves the tag to an image that only the registry has, and prints its digest.
publish() {
  echo "$1" >"$work/root/version"
  head -c 4M /dev/urandom >"$work/root/padding"
  tar -C "$work/root" -c . | cluster ctl 3 image import -c 'ENV PATH=/bin' - $image >/dev/null
  cluster ctl 3 image push $image | grep -oE 'sha256:[0-9a-f]{64}'
  cluster ctl 3 image rm $image >/dev/null
}
tasks() { ctl service ps -q --filter desired-state=running slow_app; }
cat >"$work/stack.yml" <<END
services:
  app:
    image: $image@$(publish one)
    command: sleep 1000
    stop_signal: SIGKILL
    deploy:
      labels: {com.swarmd.canary.steps: "50%:manual"}
      placement: {constraints: [node.hostname==node3]}
      update_config: {monitor: 100ms}
END

# The download stalls halfway, until both commands have shown that.
cluster run 3 nft -f - <<END
table inet stall {
  chain output { type filter hook output priority 0; tcp sport 5025 quota over 3 mbytes drop; }
}
END
ctl stack deploy --wait -c "$work/stack.yml" slow >"$work/deploy" 2>&1 &
deploying=$!
eventually 10 "the service exists" ctl service inspect slow_app
cluster ctl 2 service scale slow_app=1 >"$work/scale" 2>&1 &
scaling=$!
for log in deploy scale; do
  eventually 20 "$log shows the pull" grep -E '^pulling slow:1 on node3: [1-9]0% of [0-9.]+MB$' "$work/$log"
done
other=$(ctl token create -q --role viewer --stack other restart-other)
is "another stack's view of the pulls" '[]' "$(api 1 /swarmd/pulls -H "Authorization: Bearer $other")"
is "the stack during the pull" 'stack waiting' "$(ctl explain --format '{{.Kind}} {{.Status}}' slow)"
cluster run 3 nft delete table inet stall
refused 'slow not found' as "$other" ctl explain slow
wait $deploying || fail "the deployment: $(cat "$work/deploy")"
wait $scaling || fail "scaling: $(cat "$work/scale")"

# One obstacle keeps all services from restarting.
create once --mode replicated-job --replicas 0 busybox:latest true
refused 'cannot restart service once: it is a job' ctl service restart slow_app once
refused 'service nothing not found' ctl service restart slow_app nothing
ctl quarantine slow_app.1 >/dev/null
refused 'is quarantined' ctl service restart slow_app
ctl quarantine --release slow_app.1 >/dev/null
is "the restarts so far" 0 "$(ctl service inspect --format '{{.Spec.TaskTemplate.ForceUpdate}}' slow_app)"

# A restart ignores the moved tag and the manual canary step.
publish two >/dev/null
before=$(tasks)
is "a quiet restart's output" slow_app "$(ctl service restart --quiet slow_app slow_app 2>&1)"
[[ $(tasks) != *$before* ]] || fail "task $before was not replaced"
is "the version after the restart" one "$(ctl service exec slow_app cat /version)"
ctl stack plan -c "$work/stack.yml" slow || fail "the plan differs after a restart"
ctl explain slow | finds -x 'stack slow: 1 of 1 service ok' || fail "$(ctl explain slow)"
ctl service rollback --detach slow_app 2>&1 | finds 'was a restart' || fail "the rollback does not mention the restart"

stop_servers
ctl token rm restart-other >/dev/null
ctl service rm once >/dev/null
ctl stack rm slow >/dev/null
