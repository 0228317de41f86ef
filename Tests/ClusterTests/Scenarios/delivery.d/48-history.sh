# The outcomes of a stack's revisions: with a wait, detached, and for a caller that is limited to the stack.
# shellcheck shell=bash
files=$(mktemp -d "$CLUSTER_DIR/history-XXXXXX")
cat >"$files/stack.yml" <<'END'
services:
  web:
    image: busybox:latest
    command: $RUN
    stop_signal: SIGKILL
    deploy:
      update_config: {monitor: 1s, failure_action: "${ACTION:-pause}"}
      rollback_config: {monitor: 1ms}
END
team=$(ctl token create -q --role deployer --stack past history-team)
deploy() { RUN=$1 ctl stack deploy -q --resolve-image never -c "$files/stack.yml" "${@:2}" past >/dev/null; }
outcomes() { ctl stack history --format '{{.Outcome}}' past | paste -sd,; }
has_outcomes() { [ "$(as "$team" outcomes)" = "$1" ]; }
has_state() { [ "$(api 1 /services/past_web | jq -r .UpdateStatus.State)" = "$1" ]; }
label() { api 1 "/configs/past.revision-$1" | jq -r --arg key "com.swarmd.stack.$2" '.Spec.Labels[$key]'; }

deploy 'sleep 1000'
eventually 60 "a detached deployment converges" has_outcomes converged
is "the mark that a limited reader leaves on an admin's revision" null "$(label 1 limited)"

# Nobody reads the history while revision 2 is the newest.
ACTION=rollback as "$team" deploy typo-one
eventually 60 "the update is rolled back" has_state rollback_completed
refused 'last one that converged is revision 1.*--to 1 past' as "$team" deploy typo-two --wait --timeout 60s
is "the outcome that a limited caller's wait has stored" failed "$(label 3 outcome | cut -d: -f1)"
is "the outcomes" failed,failed,converged "$(outcomes)"
is "the dashboard's outcomes" failed,failed,converged \
  "$(api 2 /swarmd/stacks/past | jq -r '[.Revisions[].Outcome] | join(",")')"
refused 'Revision 2 of stack past failed.*was rolled back.*--to 1 past' ctl stack rollback --dry-run past
refused 'command: \[typo-two\] -> \[typo-one\]' ctl stack rollback --dry-run --show-values past

ctl stack rollback --to 1 past >/dev/null 2>"$files/errors"
if finds 'failed when' "$files/errors"; then fail "a warning about a good revision: $(cat "$files/errors")"; fi
page_has_converged() { api 2 /swarmd/stacks/past | jq -e '.Revisions[0].Outcome == "converged"'; }
eventually 60 "the dashboard sees the rollback converge" page_has_converged
is "the outcomes after the rollback" converged,failed,failed,converged "$(outcomes)"
is "the outcome that a reader has stored" converged "$(label 4 outcome)"

ctl stack rm --wait past >/dev/null
ctl token rm history-team >/dev/null
