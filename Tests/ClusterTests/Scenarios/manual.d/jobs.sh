# The examples of jobs.md.
# shellcheck shell=bash
# A scheduled run must not come between those of the examples.
stand_in "30 2 * * *" "30 $((($(date -u +%-H) + 12) % 24)) * * *"
run_examples jobs.md

echo "-- a retry also runs the job that was skipped"
has_uploads() { [ "$(ctl service runs --format '{{.Status}}' nightly_upload | xargs)" = "$1" ]; }
ctl service update --detach --args false nightly_dump >/dev/null
if ctl service trigger --wait nightly_dump &>/dev/null; then fail "a failed run was reported as a success"; fi
eventually 20 "the skipped run" has_uploads "skipped succeeded"
ctl service update --detach --args true nightly_dump >/dev/null
ctl service retry --wait nightly_dump >/dev/null
eventually 20 "the run after the retry" has_uploads "succeeded skipped succeeded"
ctl stack rm --wait nightly responses >/dev/null
ctl token rm alertmanager >/dev/null
