# A node's disk fills up: it frees space, refuses what cannot fit, and keeps its tasks.
# shellcheck shell=bash
data=$CLUSTER_DIR/n1/data app=$CLUSTER_DIR/app began=$(date +%s)
free() { df -BM --output=avail "$data" | tr -dc 0-9; }
# leave MEBIBYTES: a file of the operator's takes the rest of the disk.
leave() { rm -f "$data/filler"; fallocate --length "$(($(free) - $1))M" "$data/filler"; }
# version: builds another one, and prints its ID.
version() { head -c 6M /dev/urandom >"$app/bundle"; ctl build --quiet --tag shop "$app"; }
has_image() { ctl image inspect "$1" &>/dev/null; }
mkdir "$app"
printf 'FROM busybox:latest\nCOPY bundle /\n' >"$app/Dockerfile"
on_small database --mount src=rows,dst=/rows busybox:latest sh -c 'while head -c 4096 /bin/busybox >>/rows/file; do sleep 1; done'

echo "== superseded builds give way; tagged ones and those of a rollback stay"
tagged=$(version)
ctl tag "$tagged" shop:mine
version >/dev/null
sum=$(md5sum <"$app/bundle")
ctl service create --detach --name shop --replicas 0 --stop-signal KILL --constraint node.hostname==node1 shop sleep 999 >/dev/null
superseded=$(version)
version >/dev/null
ctl service update --detach --image shop shop >/dev/null
leave 30
version >/dev/null
refused 'the build was stopped to leave' build_step 'while head -c 1000000 /dev/zero >>/file; do usleep 50000; done'
! has_image "$superseded" || fail "a superseded build is still there"
has_image shop:mine || fail "a tagged image was removed"
ctl service rollback --detach shop >/dev/null
ctl service scale --detach shop=1 >/dev/null
eventually 30 "the rollback's task" runs shop 1
is "the version after the rollback" "$sum" "$(ctl service exec shop sh -c 'md5sum </bundle')"

echo "== a task that fills its layer harms only itself"
on_small bytes busybox:latest sh -c 'while :; do head -c 500000 /dev/zero >>/file; usleep 50000; done'
eventually 60 "the writer is killed" has_reasons bytes filled-disk
says "killed for filling the node's disk" ctl explain bytes
on_small unlinked busybox:latest sh -c 'exec >/file; rm /file; while :; do head -c 500000 /dev/zero; usleep 50000; done'
eventually 60 "the writer of a nameless file is killed" has_reasons unlinked filled-disk
# shellcheck disable=SC2016
on_small files busybox:latest sh -c 'cd /tmp; seq 17000 | xargs touch; n=0; while :; do : >f$((n += 1)); usleep 5000; done'
eventually 90 "the maker of files is killed" has_reasons files filled-disk
eventually 30 "their files are gone" has_pressure ""

echo "== a job may use the reserve"
leave 40
on_small scratch busybox:latest sh -c "head -c $((($(free) - 7) << 20)) /dev/zero >/file && sleep 1 && rm /file"
has_completed() { [ "$(ctl service ps --format '{{.CurrentState}}' "$1" | cut -d' ' -f1)" = Complete ]; }
eventually 30 "the job completes" has_completed scratch
ctl service rm scratch >/dev/null

echo "== a log beyond the disk's size, and the temporary files of ended tasks"
ctl run --detach --name flood --log-opt max-size=1g busybox:latest sh -c "yes $(printf %0999d 0) | head -c 70000000; echo; echo end" >/dev/null
has_ended() { [ "$(ctl logs --tail 1 flood)" = end ]; }
eventually 60 "the log's last line" has_ended
[ "$(free)" -ge 8 ] || fail "the log has used up the reserve"
ctl rm --force flood >/dev/null
leave 30
on_small job --mode replicated-job busybox:latest sh -c 'head -c 12000000 /dev/zero >/tmp/scratch; echo result >/result'
has_only_result() { [ "$(ctl diff "$(ctl ps --all --quiet --filter name=job)" | grep -oE 'result|scratch')" = result ]; }
eventually 30 "the job's temporary file goes" has_only_result
ctl service rm job unlinked >/dev/null

echo "== the node reports its pressure, and is the last choice"
leave 16
eventually 30 "disk pressure" has_pressure disk
says 'PRESSURE' ctl node ls
says 'under disk pressure: .*other files' ctl explain node1
says 'disk pressure: .*images' ctl doctor
says 'pressure.new=disk' ctl events --since "$began" --until 0s --filter type=node
create spread --replicas 3 busybox:latest sleep 999
on_small pinned busybox:latest sleep 999
eventually 30 "the replicas" runs spread 3
is "their nodes" node2 "$(ctl service ps --format '{{.Node}}' spread | sort -u)"
eventually 30 "a task that fits" runs pinned 1
rm "$data/filler"
eventually 30 "the pressure ends" has_pressure ""

echo "== a task whose image does not fit goes elsewhere"
mkdir "$CLUSTER_DIR/large"
tar -C "$CLUSTER_DIR/large" -xf "$CLUSTER_DIR/busybox.tar"
head -c 40M /dev/urandom >"$CLUSTER_DIR/large/file"
large=$(tar -C "$CLUSTER_DIR/large" -c . | cluster ctl 2 image import -c 'ENV PATH=/bin' - large:latest)
runs database 1 || fail "a write of the database failed"
ctl service rm database shop bytes files pinned >/dev/null
leave 34
ctl service update --quiet --no-resolve-image --update-monitor 1s --image "$large" spread >/dev/null
is "the update" completed "$(ctl service inspect --format '{{.UpdateStatus.State}}' spread)"
says 'node1 .*was stopped to leave' ctl service ps --no-trunc --format '{{.Node}} {{.Error}}' spread
ctl service rm spread >/dev/null
rm "$data/filler"
