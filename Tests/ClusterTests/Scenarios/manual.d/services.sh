# The examples of services.md.
# shellcheck shell=bash
run_examples services.md
is "the variable after the rotation" second-password "$(ctl service exec web env | sed -n 's/^PASSWORD=//p')"
ctl service rm web >/dev/null
ctl secret rm password >/dev/null

echo "-- the remedy for a pending task"
has_remedy() { ctl explain cache | finds -F 'swarmctl node update --label-add disk=ssd NODE'; }
is_placed() { ctl service ps --format '{{.Node}} {{.CurrentState}}' cache | finds '^node2 Running'; }
ctl service create --detach --name cache --constraint node.labels.disk==ssd --init busybox:latest sleep 1d &>/dev/null
eventually 20 "the remedy" has_remedy
is "the status" problem "$(ctl explain --format '{{.Status}}' cache)"
ctl node update --label-add disk=ssd node2 >/dev/null
eventually 60 "the task on the labelled node" is_placed
ctl service rm cache >/dev/null
ctl node update --label-rm disk node2 >/dev/null
