# logs.md: a search, a removed service's log, the daemon's log and the audit log.
# shellcheck shell=bash
stand_in "journalctl -u swarmd -o cat" "cat $CLUSTER_DIR/n1/log"
run_examples logs.md
ctl service rm invoices >/dev/null
ctl network rm billing_net >/dev/null
ctl token rm billing-ci >/dev/null
