# What stack files cost: `Scripts/bench stacks [loader | files]`, by default both.
#   loader   Without an engine, the release build of the loader reads and translates 500 services, and plans and orders
#            them over what is deployed. Each has to take less than a second.
#   files    What a project's unchanged files add to `stack deploy`: see project-files.sh. It builds nothing.
# shellcheck disable=SC2154  # Scripts/bench sets $here
measure_stacks() {
  local status=0
  [[ $* =~ ^(loader|files)?$ ]] || { echo "bench: stacks takes 'loader' or 'files', not '$*'" >&2; return 2; }
  [ "$*" = loader ] || { need_root; bash "$here/bench.d/project-files.sh" || status=$?; }
  [ "$*" = files ] || measure_loader
  return $status
}

measure_loader() {
  local root output
  root=$(cd "$here/.." && pwd)
  output=$(mktemp)
  export SWARM_ONLY=Compose
  (cd "$root" && swift build -c release -Xswiftc -enable-testing --scratch-path .build-fuzz --build-tests >&2)
  local status=0
  (cd "$root" && swift test -c release -Xswiftc -enable-testing --scratch-path .build-fuzz --skip-build \
    --filter 'five hundred services|500 services' >"$output" 2>&1) || status=$?
  grep '^500 services' "$output" || { cat "$output" >&2; status=1; }
  rm -f "$output"
  return $status
}
