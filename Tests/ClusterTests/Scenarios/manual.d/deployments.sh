# The examples of deployments.md.
# shellcheck shell=bash
run_examples deployments.md
ctl stack rm --wait shop >/dev/null
