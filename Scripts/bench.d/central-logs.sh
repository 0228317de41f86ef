#!/usr/bin/env bash
# The template `logs` on one node: `Scripts/bench central-logs`. Fails if a store exceeds 256 MiB, or lacks a line.
#
# A container prints lines of 100 bytes as fast as it can. With json-file, the time ends when the last line is in the
# file. With the central driver, it ends when the store has read the last line. The rounds alternate, and the goal for
# the median ratio is 0.5. Then 100 tasks send their backlogs at once, and the audit store gets 100,000 records.
#
# BENCH_ROUNDS replaces the 3 rounds, and BENCH_LOG_LINES the 500,000 lines, which fit into a container's buffer.
here=$(cd "$(dirname "$0")" && pwd)
[ -n "${SWARM_BIN:-}" ] || [ ! -x "$here/../../.build/release/swarmd" ] || export SWARM_BIN=$here/../../.build/release
# On a tmpfs, the stores' files would count as their memory.
export ON_DISK=1
# shellcheck source=Tests/ClusterTests/Scenarios/common.sh
source "$here/../../Tests/ClusterTests/Scenarios/common.sh"
# shellcheck source=Scripts/lib.d/central-logs.sh
source "$root/Scripts/lib.d/central-logs.sh"
lines=${BENCH_LOG_LINES:-500000}
cluster up 1 >/dev/null
prepare_logs 1
ops=$(team add ops --all 2>/dev/null)
deploy_logs
pid_of() { ctl inspect -f '{{.State.Pid}}' "$(ctl ps -qf "name=logs_$1")"; }
store=$(pid_of store) audit=$(pid_of audit)
ingested() {
  nsenter --net="/proc/$store/ns/net" curl -s http://127.0.0.1:9428/metrics |
    awk '/^vl_rows_ingested_total/ { sum += $2 } END { printf "%d\n", sum }'
}
is_stored() { [ "$(ingested)" -ge "$1" ]; }
is_written() { tail -c 200 "$1" 2>/dev/null | finds '"finished'; }
counts() { [ "$(count "${@:2}")" = "$1" ]; }

# rate json-file|syslog [LOG-OPTIONS...]: prints the lines a second.
rate() {
  local id start is_done deadline=$((SECONDS + 300))
  # shellcheck disable=SC2016
  id=$(ctl create --network none --log-driver "$@" busybox:latest sh -c 'yes "$0" | head -n $1; echo finished' \
    "$(printf '%-99s' '192.0.2.7 - - [01/Jan/2026:12:00:00 +0000] "GET /items/17?page=2 HTTP/1.1" 200 5120')" "$lines")
  is_done=(is_written "$CLUSTER_DIR/n1/data/containers/$id/$id-json.log")
  [ "$1" = json-file ] || is_done=(is_stored $(($(ingested) + lines + 1)))
  start=${EPOCHREALTIME/./}
  ctl start "$id" >/dev/null
  until "${is_done[@]}"; do
    [ $SECONDS -lt $deadline ] || fail "$1 did not deliver $lines lines within 300 s"
    sleep 0.05
  done
  echo $((lines * 1000000 / (${EPOCHREALTIME/./} - start)))
  ctl rm -f "$id" >/dev/null
}
for _ in $(seq "${BENCH_ROUNDS:-3}"); do
  file=$(rate json-file)
  central=$(rate syslog --log-opt syslog-address=tcp://127.0.0.1:5514 --log-opt syslog-format=swarm)
  echo "[$file, $central]" >>"$logs/rates"
done
jq -rs 'def median: sort | .[length / 2 | floor];
  (map(.[1] / .[0]) | median * 100 | round / 100) as $ratio
  | "lines a second: json-file \(map(.[0]) | median), central \(map(.[1]) | median)",
    "ratio: \($ratio), goal 0.5 \(if $ratio >= 0.5 then "met" else "missed" end)"' "$logs/rates"

# report NAME PID WHEN
report() {
  local peak
  is "the process of $1" "$2" "$(pid_of "$1")"
  peak=$(awk '$1 == "VmHWM:" { print int($2 / 1024) }' "/proc/$2/status")
  echo "peak resident memory of $1 $3: $peak MiB, goal 256"
  [ "$peak" -le 256 ] || fail "$1 needs too much memory"
}
report store "$store" "with one flood"

ctl service scale logs_store=0 >/dev/null
ctl swarm update --log-driver central >/dev/null
ctl service create --quiet --name crowd --replicas 100 --stop-signal KILL busybox:latest \
  sh -c "seq $((lines / 50)) | sed 's|\$| 192.0.2.7 GET /items/17?page=2 HTTP/1.1 200 5120|'; exec sleep 10000" >/dev/null
ctl service scale --detach logs_store=1 >/dev/null
eventually 120 "the store has the crowd's lines" counts $((100 * (lines / 50))) "$ops" 'swarm.service:=crowd'
report store "$(pid_of store)" "with 100 backlogs"

record=$(ctl audit --format json --tail 1)
for file in $(seq 40); do
  jq -c --argjson file "$file" 'range(2500) as $n | .ID = "bench/\($file)/\($n)" | .Time = (now - $file * 86400 | todate)' \
    <<<"$record" >"$logs/node1/audit/bench-$file.jsonl"
done
eventually 120 "the audit store has the records" counts 100000 "$ops" 'category:=bench' /audit
report audit "$audit" "with 100,000 records"
