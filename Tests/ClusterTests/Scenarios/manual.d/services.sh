# The examples of services.md.
# shellcheck shell=bash
run_examples services.md
