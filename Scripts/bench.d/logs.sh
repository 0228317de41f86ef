# Log throughput through json-file, and the daemon's memory meanwhile. Sourced by Scripts/bench, which sets the variables.
# shellcheck disable=SC2154

log_lines=${BENCH_LOG_LINES:-2000000}
log_rounds=3

# flood ENGINE LINES: a container writes LINES lines of 100 bytes. Prints the microseconds from the request that starts
# it until its last line can be read, and the daemon's largest anonymous memory in MiB.
flood() {
  local engine=$1 line body from peak=0 memory deadline=$((SECONDS + 300))
  line=$(printf '%-99s' '192.0.2.7 - - [01/Jan/2026:12:00:00 +0000] "GET /items/17?page=2 HTTP/1.1" 200 5120')
  body=$(jq -n --arg line "$line" --arg lines "$2" '{Image: "busybox:latest",
    Cmd: ["sh", "-c", "yes \"$0\" | head -n $1; echo finished", $line, $lines],
    HostConfig: {NetworkMode: "none", LogConfig: {Type: "json-file", Config: {"max-size": "50m", "max-file": "3"}}}}')
  demand "$engine" '/containers/create?name=flood' "$body"
  local path=$dir/$engine/data/containers id
  id=$(api "$engine" GET /containers/flood/json | jq -r .Id)
  from=$(now_us)
  api "$engine" POST /containers/flood/start
  until tail -c 200 "$path/$id/$id-json.log" 2>/dev/null | grep -q '"finished'; do
    [ $SECONDS -lt $deadline ] || die "$engine did not log $2 lines within 300 s"
    memory=$(awk '$1 == "RssAnon:" { print $2 }' "/proc/$(pid_of "$engine")/status")
    peak=$((memory > peak ? memory : peak))
    sleep 0.05
  done
  echo "$(($(now_us) - from)) $(awk -v peak="$peak" 'BEGIN { printf "%.1f", peak / 1024 }')"
  api "$engine" DELETE '/containers/flood?force=1' >/dev/null
}

measure_logs() {
  local round engine before result short
  for engine in "${engines[@]}"; do
    short=$(flood "$engine" $((log_lines / 4)))
    sample log-memory-short "$engine" "${short#* }"
  done
  for round in $(seq $log_rounds); do
    for engine in $(order "$round"); do
      before=$(daemon_cpu "$engine")
      result=$(flood "$engine" "$log_lines")
      sample log-rate "$engine" $((log_lines * 1000000 / ${result% *}))
      sample log-memory "$engine" "${result#* }"
      sample log-cpu "$engine" $((($(daemon_cpu "$engine") - before) * 1000 / log_lines))
    done
  done
  row "json-file, $log_lines lines of 100 bytes" "lines/s" "$(median log-rate ours)" "$(median log-rate docker)" - higher 1
  row "  daemon's CPU a line" "ns" "$(median log-cpu ours)" "$(median log-cpu docker)" - less 0
  row "  daemon's peak anonymous memory" "MiB" "$(median log-memory ours)" "$(median log-memory docker)" - less 0
  row "  the same with a quarter of the lines" "MiB" "$(median log-memory-short ours)" "$(median log-memory-short docker)" - less 0
}
