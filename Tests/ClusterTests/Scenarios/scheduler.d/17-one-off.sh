# `service run`, a single writer and secrets as variables, for a deployer with one stack and a task on the worker.
# shellcheck shell=bash disable=SC2016,SC2154 # lib/parts.sh defines `root`.
team=$(ctl token create --quiet --role deployer --stack app one-off)
label=(--label com.docker.stack.namespace=app)
printf 'tiger\n"$x" {{é\n' | ctl secret create "${label[@]}" app_key - >/dev/null
ctl network create -d overlay "${label[@]}" app_net >/dev/null
refused 'KEY names no secret file' create app_db --container-secret-env KEY=key busybox:latest
create app_db "${label[@]}" --network name=app_net,alias=db --constraint node.hostname==node4 --allow-from db:80 \
  --secret source=app_key,target=key --container-secret-env KEY=key --mount src=app_data,dst=/data \
  --volume-single-writer \
  --health-cmd 'test -n "$KEY"' --health-interval 300ms --update-monitor 1ms busybox:latest httpd -f -h /etc
eventually 20 "the service runs" runs app_db 1
run() { as "$team" ctl service run "$@" 2>"$CLUSTER_DIR/notes"; }

is "the variable" $'tiger\n"$x" {{é.' "$(ctl service exec app_db sh -c 'echo "$KEY."')"
container=$(cluster ctl 4 ps -q --filter name=app_db)
if { cluster ctl 4 inspect "$container" && api 1 /tasks && api 1 /services && ctl audit && cluster logs 4; } | finds tiger; then
  fail "the secret's value is shown"
fi
printf 'a\0b' | refused 'is not text' ctl secret rotate app_key -
echo lion | ctl secret rotate --quiet app_key - >/dev/null
is "the variable after a rotation" lion "$(ctl service exec app_db sh -c 'echo $KEY')"

status=0
output=$(run -e 'A={{.' app_db sh -c 'echo $KEY $A $(wget -qO- db/hostname) $(nslookup -type=a tasks.db | grep -c ^Name)
  touch /data/file; exit 7') || status=$?
is "the output and the status" "lion {{. $(ctl service exec app_db hostname) 1 7" "$output $status"
grep -q 'Read-only file system' "$CLUSTER_DIR/notes" || fail "a second writer: $(<"$CLUSTER_DIR/notes")"
head -c 3M /dev/urandom >"$CLUSTER_DIR/bytes"
is "the bytes through a command" "$(cksum <"$CLUSTER_DIR/bytes")" "$(run -i app_db cat <"$CLUSTER_DIR/bytes" | cksum)"
run app_db yes | head -1 >/dev/null || status=$?
is "the status after a closed pipe" 125 $status
is "a terminal" $'/dev/pts/0\r' "$(run -t app_db tty)"

standalone() { cluster ctl 4 run --rm --network none -v "$1" busybox:latest "${@:2}"; }
refused volume.single-writer create second --mount src=app_data,dst=/data busybox:latest
refused volume.single-writer standalone app_data:/data true
standalone app_data:/data:ro true

ctl service scale app_db=0 >/dev/null
has_stopped() { [ -z "$(ctl service ps -q app_db)" ]; }
eventually 20 "the service stops" has_stopped
"$SWARM_BIN/swarmctl" -H "$(cluster sock 1)" service run app_db sh -c 'echo new | tee /data/file; exec sleep 100' \
  >"$CLUSTER_DIR/output" &
eventually 20 "the output arrives while the command runs" grep -q new "$CLUSTER_DIR/output"
refused 'writes to its storage' ctl service scale app_db=1
kill $!
wait $! || status=$?
is "the status after a signal, and the services" "130 app_db" "$status $(ctl service ls --format '{{.Name}}')"
is "a signal's effect, which process 1 would not feel" 143 "$(run app_db sh -c 'kill $$; true'; echo $?)"
is "what it wrote" new "$(run app_db cat /data/file)"
cluster ctl 4 run -d --name writer --network none -v app_data:/data busybox:latest sleep 100 >/dev/null
ctl service scale -d app_db=1 >/dev/null
names_writer() { { ctl explain app_db || true; } | finds 'container writer'; }
eventually 20 "the task waits for the container" names_writer
cluster ctl 4 rm -f writer >/dev/null
eventually 20 "the service runs again" runs app_db 1
ctl stack rm --detach=false app >/dev/null
ctl token rm one-off >/dev/null
