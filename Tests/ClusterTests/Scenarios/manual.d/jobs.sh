# The examples of jobs.md.
# shellcheck shell=bash
# A scheduled run must not come between those of the examples.
stand_in "30 2 * * *" "30 $((($(date -u +%-H) + 12) % 24)) * * *"
has_skipped() { ctl service runs "$1" | finds skipped; }
run_examples jobs.md
