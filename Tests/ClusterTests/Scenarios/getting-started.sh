# Runs the README's example on one node, then a first service, a stack with two revisions and a second node.
# shellcheck shell=bash
export ON_DISK=1
# shellcheck source=Tests/ClusterTests/Scenarios/lib/parts.sh
source "$(dirname "$0")/lib/parts.sh"

# This stands in for Scripts/quickstart: a swarm of one node that has the image busybox:latest.
cluster up 1 >/dev/null
cluster add 2
run_examples ../../README.md
run_examples getting-started.md

ctl network create --driver overlay app >/dev/null
ctl service create --no-resolve-image --name web --network app --replicas 3 --publish 8082:80 --init busybox httpd -f -h /etc >/dev/null
cluster run 1 curl -fsS -m 5 http://127.0.0.1:8082/hostname | finds . || fail "the published port does not answer"
ctl service exec web wget -q -O - http://web/hostname | finds . || fail "the service's name does not answer"
for month in january june; do
  REPORT_MONTH=$month ctl stack deploy --resolve-image never -c "$root/Compose/job.yml" --wait report >/dev/null
done
ctl stack rollback --wait report >/dev/null
ctl service inspect report_report | finds 'for january' || fail "the rollback did not bring the first revision back"
cluster ctl 2 swarm join --token "$(ctl swarm join-token --quiet worker)" 198.18.0.11:2377 >/dev/null
node_count=2
await_healthy
