# `swarmctl service logs --grep` beside `grep -F` on the same cached files, and the daemon's memory meanwhile.
# Both times include the program's start. Sourced by Scripts/bench, which sets the variables.
# BENCH_SEARCH_MB replaces the sizes "100 1000".
# shellcheck disable=SC2154

search_rounds=5
search_text='connection refused'

# write_haystack MB: a service fills json-file logs of about that size with requests, and ten lines that match.
write_haystack() {
  # shellcheck disable=SC2016 # The container's shell expands these.
  local script='lines=$(seq 590 | while read -r n; do
      echo "192.0.2.$((n % 250)) - - [01/Jan/2026:12:00:00 +0000] \"GET /items/$RANDOM?page=$n HTTP/1.1\" 200 $RANDOM curl/8.5.0"
    done)
    for part in $(seq 10); do for _ in $(seq "$0"); do echo "$lines"; done; echo "upstream $part: $1"; done
    echo finished; exec sleep 3600'
  demand ours /services/create "$(jq -n --arg script "$script" --arg size "$1" --arg text "$search_text" '{
    Name: "haystack-\($size)", TaskTemplate: {
      ContainerSpec: {Image: "busybox:latest", Command: ["sh", "-c", $script, $size, $text], StopGracePeriod: 1},
      LogDriver: {Name: "json-file", Options: {"max-size": "50m", "max-file": "1000"}}}}')"
  wait_for 600 "$1 MB of logs" has_finished "haystack-$1"
}
has_finished() { api ours GET "/services/$1/logs?stdout=1&tail=1" | grep -a finished; }

# time_search METRIC ENGINE CMD...: samples the milliseconds in which CMD prints the ten matches.
time_search() {
  local from=${EPOCHREALTIME/[.,]/} elapsed
  "${@:3}" >"$dir/matches"
  elapsed=$((${EPOCHREALTIME/[.,]/} - from))
  [ "$(grep -cF "$search_text" "$dir/matches") $(wc -l <"$dir/matches")" = "10 10" ] || die "wrong matches from $3"
  sample "$1" "$2" "$(quotient "$elapsed" 1000)"
}
quotient() { awk -v a="$1" -v b="$2" 'BEGIN { printf "%.2f", a / b }'; }

# search_memory CMD...: by how many MiB the daemon's resident memory peaks above its start while CMD runs.
search_memory() {
  local process before
  process=/proc/$(pid_of ours)
  # Resets the peak: see proc_pid_clear_refs(5).
  echo 5 >"$process/clear_refs"
  before=$(awk '$1 == "VmHWM:" { print $2 }' "$process/status")
  "$@" >/dev/null
  awk -v before="$before" '$1 == "VmHWM:" { printf "%.1f", ($2 - before) / 1024 }' "$process/status"
}

measure_log_search() {
  local size id files search memory ours bare
  for size in ${BENCH_SEARCH_MB:-100 1000}; do
    write_haystack "$size"
    id=$(api ours GET /containers/json | jq -r --arg name "/haystack-$size." '.[] | select(.Names[0] | startswith($name)).Id')
    files=("$dir/ours/data/containers/$id/$id"-json.log*)
    sync "${files[@]}"
    search=("$(dirname "$(swarmd_binary)")/swarmctl" -H "unix://$(sock ours)" service logs --grep "$search_text" "haystack-$size")
    memory=$(search_memory "${search[@]}")
    for _ in $(seq $search_rounds); do
      time_search "search-$size" floor grep -F "$search_text" "${files[@]}"
      time_search "search-$size" ours "${search[@]}"
      sample "search-request-$size" ours "$(curl -fsS -m 120 -o /dev/null -w '%{time_total}' --unix-socket "$(sock ours)" \
        "http://d/swarmd/services/haystack-$size/logs?stdout=1&grep=${search_text// /%20}" | awk '{ print $1 * 1000 }')"
    done
    ours=$(median "search-$size" ours) bare=$(median "search-$size" floor)
    row "search $(du -cb "${files[@]}" | awk 'END { printf "%.0f", $1 / 1e6 }') MB of logs" ms "$ours" - "$bare" less 0
    row "  compared with grep -F" times "$(quotient "$ours" "$bare")" - - at-most 3
    row "  the request alone, without swarmctl" ms "$(median "search-request-$size" ours)" - - less 0
    row "  growth of the daemon's peak memory" MiB "$memory" - - at-most 8
    api ours DELETE "/services/haystack-$size" >/dev/null
  done
}
