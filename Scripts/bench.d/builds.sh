#!/usr/bin/env bash
# `Scripts/bench builds FOLDER` times stack files, archives and the client's start with the programs of $SWARM_BIN and
# with those in FOLDER, each on a node of its own. It fails if a median is over 1.1 times that of FOLDER.
set -euo pipefail
scripts=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
declare -A programs=([before]=$(realpath -e "${1:?which programs}") [after]=$(realpath -e "${SWARM_BIN:?}"))
work=$(mktemp -d "${TMPDIR:-/tmp}/swarm-bench-XXXXXX")
cluster() { SWARM_BIN=${programs[$1]} CLUSTER_NAME=$1$$ CLUSTER_DIR=$work/$1 "$scripts/cluster" "${@:2}"; }
ctl() { "${programs[$side]}/swarmctl" -H "unix://$work/$side/n1/swarmd.sock" "$@"; }
trap 'cluster before down; cluster after down; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

cd "$work"
mkdir large small
head -c 200M /dev/urandom >large/file
head -c 10M /dev/urandom | split -b 2k -a 4 - small/
{
  printf 'x-common: &common\n  deploy: {replicas: 2, restart_policy: {condition: any}}\nservices:\n'
  for number in {1..500}; do
    printf '  s%d:\n    <<: *common\n    image: "shop/app:%d"  # pinned\n' "$number" "$number"
    printf '    command: [serve, --port, "80"]\n    environment:\n      MODE: live\n    ports:\n      - %d:80\n' $((8000 + number))
  done
} >stack.yml
for side in before after; do
  cluster $side up 1 >/dev/null
  ctl run -d --name box --stop-timeout 0 busybox sleep 1d >/dev/null
done
tar -C large -c . | ctl image import - large >/dev/null
ctl image save large >image.tar
ctl image rm large >/dev/null
gzip -1 --keep image.tar

start() { for _ in {1..50}; do ctl --version; done; }
rows=(start 'ctl stack config -c stack.yml' 'ctl image load -i image.tar' 'ctl image load -i image.tar.gz'
  'ctl cp large box:/' 'ctl cp small box:/' 'ctl cp box:/large out' 'ctl cp box:/small out')
sides=(before after)
for ((round = 0; round < ${BENCH_ROUNDS:-5}; round++)); do
  for row in "${!rows[@]}"; do
    for side in "${sides[@]}"; do
      began=${EPOCHREALTIME/./}
      ${rows[row]} >/dev/null
      echo $((${EPOCHREALTIME/./} - began)) >>"$side.$row"
      rm -rf out
      [[ ${rows[row]} != *load* ]] || ctl image rm large >/dev/null
    done
  done
  sides=("${sides[1]}" "${sides[0]}")
done
median() { sort -n "$1" | awk '{ times[NR] = $1 } END { print times[int((NR + 1) / 2)] }'; }
for row in "${!rows[@]}"; do echo "$(median "before.$row") $(median "after.$row") ${rows[row]#ctl }"; done |
  awk '{ before = $1; after = $2; $1 = $2 = ""; if (after > 1.1 * before) status = 1
    printf "%-32s %6d ms against %6d ms: %.2f\n", substr($0, 3), after / 1000, before / 1000, after / before }
    END { exit status }'
