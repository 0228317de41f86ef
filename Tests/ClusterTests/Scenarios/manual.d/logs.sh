# logs.md: a search, a removed service's log, the daemon's log and the audit log.
# shellcheck shell=bash
stand_in "journalctl -u swarmd -o cat" "cat $CLUSTER_DIR/n1/log"
fail_task() { create invoices --restart-condition none busybox false; }
use_token() {
  local token
  token=$(ctl token create --quiet --role deployer --stack billing billing-ci)
  SWARMCTL_TOKEN=$token ctl network create --driver overlay --label com.docker.stack.namespace=billing billing_net
  SWARMCTL_TOKEN=$token refused 'permission denied' ctl token rm billing-ci
}
has_last_lines() { [ "$(ctl service logs --tail 1 billing | grep -c 'db: connection refused')" = 2 ]; }
run_examples logs.md
ctl service rm billing >/dev/null
eventually 30 "the removed service's log" has_last_lines
ctl service rm invoices >/dev/null
ctl network rm billing_net >/dev/null
ctl token rm billing-ci >/dev/null
