# shellcheck shell=bash
# swarmctl explain: output from a worker, rights, and a node that does not respond. ExplainingTests has the rest.

# explains NAME JQ-CONDITION: the explanation has a finding that meets the condition.
explains() { ctl explain --format json "$1" | jq -e "any(.Findings[]; $2)"; }
# prints TEXT CMD...: the command's output has the text. A busy node can miss one request for a task's output.
prints() { "${@:2}" | finds -F -- "$1"; }
once=(--restart-condition none --constraint node.hostname==node4)

create node2 --reserve-memory 900g --constraint node.role==manager busybox:latest sleep 600
create crash "${once[@]}" --label com.docker.stack.namespace=shop busybox:latest \
  sh -c 'seq 30; printf "\033[2Jlast words\n"; exit 3'
create sick "${once[@]}" --health-cmd 'echo database is away; exit 1' --health-interval 200ms --health-retries 2 \
  busybox:latest sleep 600
create hungry "${once[@]}" --limit-memory 16m busybox:latest dd if=/dev/zero of=/dev/null bs=512M count=1

refused 'node2 is ambiguous.*--type service or --type node' ctl explain node2
refused 'service, task or node nothing not found' ctl explain nothing
eventually 30 "the pending task is explained" explains node2.1 \
  '.Reason == "no-suitable-node" and [.NodeGroups[].Count] == [3, 1]'
ctl explain --type service node2 | finds -E ' needs 900GiB of memory, [0-9.]+[MG]iB of ' ||
  fail "no numbers for the nodes: $(ctl explain --type service node2)"
explains node4 '.Reason == "refuses-pending-tasks"' >/dev/null || fail "node4: $(ctl explain node4)"

eventually 60 "the crash is explained with its last lines" explains crash \
  '.Exit.Code == 3 and (.Output.Logs | length == 10 and (last.Text | endswith("last words")))'
eventually 30 "a follower prints the escape as text" prints '| \u001b[2Jlast words' \
  cluster ctl "$(follower)" explain crash.1
eventually 60 "the failed health check is explained" explains sick \
  '.Reason == "health-check-failed" and any(.Output.Health[]; .Output | contains("database is away"))'
eventually 60 "the out-of-memory kill is explained" explains hungry '.Exit.OutOfMemory and .Exit.Signal == "SIGKILL"'

viewer=$(ctl token create -q --role viewer explain-viewer)
limited=$(ctl token create -q --role deployer --stack shop explain-shop)
report=$(as "$viewer" ctl explain sick && as "$viewer" ctl explain crash)
finds 'need the right "logs"' <<<"$report" || fail "a viewer is not told about the right: $report"
if finds -E 'database is away|last words' <<<"$report"; then fail "a viewer sees output: $report"; fi
eventually 30 "a deployer sees its own stack's log" prints 'last words' as "$limited" ctl explain crash
refused 'service, task or node sick not found' as "$limited" ctl explain sick
report=$(as "$limited" ctl explain node4)
if finds -E 'node2|900GiB' <<<"$report"; then fail "a limited caller sees another service: $report"; fi
ctl token rm explain-viewer explain-shop >/dev/null

ctl quarantine --release crash 2>&1 | finds 'service crash is not quarantined' || fail "a needless release is silent"

cluster stop 4 TERM >/dev/null
explains crash '.Exit.Code == 3 and (.Output.Note | test("^No log lines or health output: node node4 "))' >/dev/null ||
  fail "without the task's node: $(ctl explain crash)"
cluster start 4 >/dev/null
ctl service rm node2 crash sick hungry >/dev/null
