# The examples of concepts.md.
# shellcheck shell=bash
run_examples concepts.md
ctl stack rm --wait shop >/dev/null
