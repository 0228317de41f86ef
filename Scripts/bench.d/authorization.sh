# A request with a token against the same request without. Sourced by Scripts/bench.
# shellcheck shell=bash disable=SC2154 # Scripts/bench defines `here` and `raw`.

measure_authorization() {
  local kind
  python3 "$here/bench.d/authorization.py" "$(sock ours)" "${BENCH_TOKENS:-100}" "${BENCH_REQUESTS:-3000}" |
    awk '{ print "token-" $1 ",ours," $2 }' >>"$raw" || die "the requests with a token failed"
  for kind in ping inspect write; do
    row "$kind without a token" "µs mean" "$(median token-$kind-without ours)" - - less 0
    row "  with a token" "µs mean" "$(median token-$kind-with ours)" - - less 0
    row "  with against without" "ratio p50" "$(median token-$kind-ratio ours)" - - at-most 1.05
  done
}
