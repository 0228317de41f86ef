#!/bin/sh
# Sends the audit records of this manager that the store lacks.
#
# It keeps no position, and compares IDs instead. So it can start again on any manager, and it also sends the records
# that reach a manager late, or that the store lost in a crash.
set -u
store=http://audit:9428
cd /tmp || exit

# ship FILE: a file is at most about 1 MiB, and its name begins with the category of its records.
ship() {
  name=${1##*/}
  category=${name%%-*}
  # The last line may be incomplete.
  head -n "$(wc -l <"$1")" "$1" >records || return
  grep -o '"Time":"[^".Z]*' records | cut -d '"' -f 4 | sort >seconds
  [ -s seconds ] || return 0
  range="[$(head -n 1 seconds)Z,$(tail -n 1 seconds).999999999Z]"
  timeout 60 wget -q -O stored --post-data "query=category:=$category _time:$range | fields ID" \
    "$store/select/logsql/query" || return
  awk 'match($0, /"ID":"[^"]*"/) {
    id = substr($0, RSTART, RLENGTH)
    if (!(id in seen) && FILENAME == "records") print
    seen[id]
  }' stored records >missing || return
  [ -s missing ] || return 0
  timeout 60 wget -q -O /dev/null --header 'Content-Type: application/stream+json' --post-file missing \
    "$store/insert/jsonline?_time_field=Time&_msg_field=Action&_stream_fields=category&extra_fields=category=$category"
}

# round FIND-TEST...
round() {
  find /audit -name '*.jsonl' "$@" >files || return
  while read -r file; do ship "$file" || return; done <files
}

rounds=0 failures=0
# The pause comes first, because the store shows a record only about a second after it has accepted it.
while sleep 5; do
  # All files at the start, after a failure and every hour; otherwise those that changed lately
  if [ $((rounds % 720)) = 0 ]; then set --; else set -- -mmin -5; fi
  if round "$@"; then
    rounds=$((rounds + 1)) failures=0
  else
    rounds=0 failures=$((failures + 1))
    echo "Could not send the audit log to $store. The records stay on the managers." >&2
    [ $failures -lt 24 ] || exit 1
  fi
done
