# The examples of containers.md.
# shellcheck shell=bash
run_examples containers.md
ctl service rm web >/dev/null
