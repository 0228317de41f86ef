# The examples of stacks.md.
# shellcheck shell=bash
run_examples stacks.md
ctl token rm shop-ci >/dev/null
