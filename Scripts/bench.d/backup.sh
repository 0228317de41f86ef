# The time of a backup of a full store, and its effect on writes. Sourced by Scripts/bench, which sets the variables.
# shellcheck disable=SC2154

backup_tasks=${BENCH_BACKUP_TASKS:-30000}
backup_rounds=5

measure_backup() {
  local filled
  filled=$(python3 "$here/bench.d/fill.py" "$(sock ours)" 10 "$backup_tasks" 180) || die "cannot fill the store: $filled"
  [[ $filled == *" and $backup_tasks tasks"* ]] || die "the store holds only $filled"
  python3 "$here/bench.d/backup.py" "$(sock ours)" $backup_rounds | awk '{ print $1 ",ours," $2 }' >>"$raw" ||
    die "a backup or a write failed"
  row "backup of $backup_tasks tasks" "s max" "$(largest backup-seconds)" - - at-most 5
  row "  size of the file" "MiB" "$(largest backup-size)" - - less 0
  row "  longest write during a backup" "ms max" "$(largest backup-write-during)" - - at-most 100
  row "  longest write in the same time without one" "ms max" "$(largest backup-write-without)" - - less 0
}

largest() { awk -F, -v metric="$1" '$1 == metric { print $3 }' "$raw" | sort -g | tail -1; }
