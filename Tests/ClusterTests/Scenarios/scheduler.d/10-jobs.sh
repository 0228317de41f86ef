# Scheduled jobs: a graph from the stock client whose leader dies at a tick, retries, refusals, and croniter.
# shellcheck shell=bash disable=SC2154 # lib/parts.sh defines `root` and `parts`.

# job_runs JOB FILTER: jq on the job's runs, as the manager `$via` reports them.
job_runs() { api "$via" "/swarmd/services/$1/runs" | jq -r ".Runs | $2"; }
has_runs() { [ "$(job_runs "$1" "map(select($2)) | length")" -ge "$3" ]; }
# A child's run is recorded one commit after its parent has ended, so all jobs must also have the same instants.
is_idle() {
  api "$via" /swarmd/jobs |
    jq -e 'all(.[].Runs[]; .EndedAt) and (map([.Runs[].ScheduledAt] | unique) | unique | length == 1)'
}
has_metric() { cluster run "$via" curl -s -m 10 http://127.0.0.1:9323/metrics | finds "^swarmd_job_$1$"; }
# stock ARGS...: the stock client, which must not wait for a run.
stock() { timeout 60 "$root/Scripts/cluster" docker 1 "$@" >/dev/null || fail "docker $*: status $?"; }
via=1

test_python "$parts/compare-croniter.py" "$CLUSTER_DIR/n1/swarmd.sock" 400 || fail "croniter disagrees"

# Neither client waits for a run, and a deployment starts none.
# Debian 12's client cannot deploy a stack with jobs.
client=ctl
if is_selected scheduler.d/10-jobs.sh:newer-client; then
  use_newest_client
  client=docker
  for _ in 1 2; do
    stock stack deploy --detach=false --resolve-image never -c "$root/Compose/pipeline.yml" nightly
  done
fi
ctl stack deploy --wait --timeout 30s --resolve-image never -c "$root/Compose/pipeline.yml" nightly >/dev/null
ctl service runs nightly_extract | finds 'Next run: .*T0[01]:30:00Z.*Europe/Berlin' || fail "no next run"
ctl explain nightly_report | finds 'after each success of nightly_transform' || fail "explain omits the parents"
is "runs after the deployments" 0 "$(job_runs nightly_extract 'map(select(.ScheduledAt | test(":30:00Z") | not)) | length')"
ctl service trigger --wait nightly_extract >/dev/null
eventually 40 "the pipeline's last job" has_runs nightly_report '.State == "succeeded"' 1
ctl service runs --logs last nightly_report | finds -F "nightly_report for $(job_runs nightly_report '.[0].ScheduledAt')" ||
  fail "the log of the last job lacks the run's time"
ctl stack rm nightly >/dev/null

stock service create --name slow --mode replicated-job --no-resolve-image --stop-grace-period 1s \
  --label 'com.swarmd.cron.schedule=0 0 29 2 *' busybox:latest sleep 600
stock service update --label-add com.swarmd.cron.timeout=1s slow
is "runs after a creation and an update" 0 "$(job_runs slow length)"
refused "timed out after 1s" ctl service trigger --wait slow
has_metric 'failing{service="slow".*} 1' || fail "the timeout is not in the metrics"
ctl audit | finds 'service.trigger .*slow' || fail "the trigger has no audit entry"
ctl service rm slow >/dev/null

file=$CLUSTER_DIR/jobs.yml
for change in 's/after: extract/after: report/;cycle' 's/after: extract/after: nobody/;does not exist' \
  's/Berlin/Atlantis/;unknown time zone' 's/30 2 \* \*/30 2 31 4/;never comes'; do
  sed "${change%;*}" "$root/Compose/pipeline.yml" >"$file"
  refused "${change#*;}" ctl stack deploy --resolve-image never -c "$file" bad
done
is "services after the refusals" "" "$(ctl service ls -q)"

# The tasks run on the worker. `second` fails while its variable says so.
cat >"$file" <<'YAML'
x-job: &job {mode: replicated-job, restart_policy: {condition: none}, placement: {constraints: [node.role == worker]}}
x-step: &step {image: "busybox:latest", command: [sh, -c, "echo $$SWARMD_RUN_TIME; exit $${CODE:-0}"]}
services:
  first: {<<: *step, deploy: {<<: *job, labels: {com.swarmd.cron.schedule: "@every 5s", com.swarmd.cron.history: 50}}}
  second: {<<: *step, deploy: {<<: *job, labels: {com.swarmd.cron.after: first, com.swarmd.cron.history: 50}}}
  third: {<<: *step, deploy: {<<: *job, labels: {com.swarmd.cron.after: second, com.swarmd.cron.history: 50}}}
YAML
since=$(date +%s) victim=$(leader) via=$(follower)
"$client" stack deploy --detach --resolve-image never -c "$file" g >/dev/null
eventually 40 "the graph's first run" has_runs g_third '.State == "succeeded"' 1
tick=$((($(date +%s) / 5 + 1) * 5))
sleep "$(jq -n "[$tick - now, 0] | max")"
cluster stop "$victim" >/dev/null
eventually 60 "two runs under the new leader" has_runs g_third \
  ".State == \"succeeded\" and (.ScheduledAt | fromdate) >= $tick" 2
cluster start "$victim" >/dev/null
cluster docker "$via" service update --label-add com.swarmd.cron.suspend=true g_first >/dev/null
eventually 40 "the graph is idle" is_idle
# shellcheck disable=SC2016 # The variable is jq's.
is "instants that are doubled, or lost without a trace" "" "$(job_runs g_first 'reverse | . as $runs | range(1; length) |
  select(($runs[.] | .MissedSince // .ScheduledAt | fromdate) != ($runs[. - 1].ScheduledAt | fromdate) + 5)')"
for job in g_first g_second g_third; do
  is "the containers of $job" "$(job_runs $job '.[] | select(.State == "succeeded").ScheduledAt' | sort)" \
    "$(cluster ctl "$via" service logs --raw $job | sort)"
done
is "children that started before their parent had succeeded" "" "$(api "$via" /swarmd/jobs | jq -r '
  def time: (.[:19] + "Z" | fromdate) + ("0" + .[19:-1] | tonumber);
  INDEX(.Name) as $jobs | .[] | .After[] as $parent | .Runs[] | select(.StartedAt) | . as $run |
  select(any($jobs[$parent].Runs[]; .ScheduledAt == $run.ScheduledAt and .State == "succeeded"
    and (.EndedAt | time) <= ($run.StartedAt | time)) | not)')"
await_healthy

docker service update --env-add CODE=3 g_second >/dev/null
docker service update --force g_first >/dev/null
eventually 40 "the skipped descendant" has_runs g_third '.Reason == "g_second failed"' 1
refused "Retry the job that failed" ctl service retry g_third
docker service update --env-rm CODE g_second >/dev/null
ctl service retry --wait g_second >/dev/null
eventually 40 "the descendant after the retry" has_runs g_third \
  ".State == \"succeeded\" and .ScheduledAt == \"$(job_runs g_first '.[0].ScheduledAt')\"" 1
has_metric 'runs_total{.*g_second.*state="failed".*} 1' || fail "the failed run is not counted"
has_metric 'failing{service="g_second".*} 0' || fail "the job still counts as failing after its retry"
cluster ctl "$via" events --since "$since" --until 0s | finds 'service run .*name=g_second.*state=failed' ||
  fail "the failed run has no event"
ctl stack rm g >/dev/null
