# Standalone containers by the stock client: on no swarm network, on the node's bridge, and on an attachable overlay.
source "$(dirname "$0")/common.sh"
cluster up 2 --managers 1 >/dev/null
# Not the function's: its standard input and its exit status are what is tested.
client=$(command -v docker)
# The client hands TERM on to the container: only KILL ends one that is stuck.
one() { DOCKER_HOST=unix://$CLUSTER_DIR/n1/swarmd.sock timeout -s KILL 60 "$client" "$@"; }
two() { DOCKER_HOST=unix://$CLUSTER_DIR/n2/swarmd.sock timeout -s KILL 60 "$client" "$@"; }
# code EXPECTED WHAT CMD...: the exit status of CMD.
code() { local expected=$1 what=$2 status=0; shift 2; "$@" >/tmp/out.$$ 2>&1 || status=$?; [ "$status" = "$expected" ] || fail "$what: exit $status instead of $expected: $(cat /tmp/out.$$)"; }
# refused EXPECTED-TEXT CMD...
refused() { local text=$1; shift; if "$@" >/tmp/out.$$ 2>&1; then fail "$* was not refused"; fi; grep -qF "$text" /tmp/out.$$ || fail "$*: '$(cat /tmp/out.$$)' does not say '$text'"; }
# Busybox's wget ends by a signal here, whoever runs it.
fetch='a=$(nslookup $1 2>/dev/null | awk "/^Address: (10|172|192)/{print \$2; exit}"); printf "GET /cgi-bin/who HTTP/1.0\r\n\r\n" | nc -w 3 "${a:-$1}" 80 | grep "200 OK"'

links=$(cluster run 1 ip -o link | grep -c swm- || true)
echo "== run: output, exit codes, input"
is "output" hello "$(one run --rm busybox:latest echo hello)"
is "input" "$(seq 1000 | sha256sum)" "$(seq 1000 | one run --rm -i busybox:latest cat | sha256sum)"
is "a lot of output, byte by byte" "$(one run --rm busybox:latest sh -c 'yes abcdefghi | head -c 6000000' | sha256sum)" "$(yes abcdefghi | head -c 6000000 | sha256sum)"
code 3 "an exit code" one run --rm busybox:latest sh -c 'exit 3'
code 127 "no such program" one run --rm busybox:latest nosuchprogram
code 126 "no program" one run --rm busybox:latest /etc
code 125 "no such image" one run --rm --pull never nosuchimage:latest
code 143 "a process that ends by a signal" one run --rm --init busybox:latest sh -c 'kill -TERM $$; sleep 9'
is "streams apart" "out" "$(one run --rm busybox:latest sh -c 'echo out; echo err >&2' 2>/dev/null)"
is "a terminal" "tty" "$(script -qec "DOCKER_HOST=$(cluster sock 1) $client run --rm -t busybox:latest sh -c 'test -t 1 && echo tty'" /dev/null | tr -d '\r')"
is "environment and directory" "v /tmp" "$(one run --rm -e K=v -w /tmp busybox:latest sh -c 'echo $K $(pwd)')"
is "a bind" "data" "$(echo data >/tmp/bind.$$; one run --rm -v /tmp/bind.$$:/f:ro busybox:latest cat /f; rm -f /tmp/bind.$$)"
one volume create vol >/dev/null
one run --rm -v vol:/v busybox:latest sh -c 'echo kept >/v/f'
is "a volume" kept "$(one run --rm -v vol:/v busybox:latest cat /v/f)"
is "what --rm leaves" "" "$(one ps -aq)"

echo "== life: create, start, stop, kill, rename, restart, wait, logs, rm"
id=$(one create --name life -it busybox:latest sh)
is "a created container" Created "$(one ps -a --filter name=life --format '{{.Status}}')"
refused 'is already in use by container' one create --name life busybox:latest true
one start life >/dev/null
is "its state" true "$(one inspect -f '{{.State.Running}}' life)"
is "exec" in "$(one exec life echo in)"
one rename life later
refused 'Error when allocating new name: Invalid container name (/?), only' one rename later '?'
refused 'Invalid container name (?), only' one create --name '?' busybox:latest true
is "a directory that nobody has asked for" "" "$(one inspect -f '{{.Config.WorkingDir}}' later)"
is "a new name" /later "$(one inspect -f '{{.Name}}' "$id")"
refused 'You cannot remove a running container' one rm later
one stop -t 1 later >/dev/null
is "a stopped container" 137 "$(one wait later)"
one start later >/dev/null; one kill later >/dev/null
is "a killed container" 137 "$(one wait later)"
refused 'is not running' one kill later
one restart later >/dev/null
is "restarted" running "$(one inspect -f '{{.State.Status}}' later)"
one rm -f later >/dev/null
refused 'No such container: later' one start later
one run -d --name logs busybox:latest sh -c 'echo first; echo second >&2; exit 5' >/dev/null
is "wait" 5 "$(one wait logs)"
is "logs" "first second" "$(one logs logs 2>&1 | sort | xargs)"
one start -a logs >/tmp/out.$$ 2>&1 && fail "start -a hides the exit code" || is "start -a" 5 $?
is "logs of both runs" 4 "$(one logs logs 2>&1 | wc -l)"
one rm logs >/dev/null
echo "== restart rules"
one run -d --name again --restart on-failure:2 busybox:latest false >/dev/null
three() { [ "$(one inspect -f '{{.RestartCount}} {{.State.Status}}' again)" = "2 exited" ]; }
eventually 20 "two restarts" three
one rm again >/dev/null

echo "== between two starts by its rule, and in the middle of one, a container is restarting"
one run -d --name loop --restart always busybox:latest false >/dev/null
looping() { [ "$(one ps --filter name=loop --format '{{.State}}')" = restarting ]; }
eventually 10 "a restarting container among those that run" looping
for _ in 1 2 3 4 5; do one ps --filter name=loop --format '{{.Status}}'; done >/tmp/out.$$
if finds -F 'Restarting (0)' /tmp/out.$$; then fail "in the middle of a restart its last exit code is forgotten"; fi
is "its exit code, whenever it is asked for" "1 1 1 1 1" "$(for _ in 1 2 3 4 5; do one wait loop; done | xargs)"
one container prune -f >/dev/null || fail "a restarting container keeps others from being pruned"
down() { [ "$(one inspect -f '{{.State.Status}}' loop)" = exited ]; }
for end in "stop -t 0" kill "kill -s TERM" "stop -t 0" kill; do
  one start loop >/dev/null; one $end loop >/dev/null
  eventually 5 "its end by $end" down
done
one rm loop >/dev/null

echo "== a paused container, and what is told of a forced removal"
one run -d --name frozen busybox:latest sh -c 'trap "exit 4" TERM; echo ready; while :; do sleep 0.1; done' >/dev/null
ready() { [ "$(one logs frozen)" = ready ]; }
eventually 5 "its trap" ready
one pause frozen >/dev/null
refused 'You cannot remove a paused container' one rm frozen
refused 'Container frozen is paused, unpause the container before exec' one exec frozen true
one kill -s TERM frozen >/dev/null
is "an end that was asked for while it was paused" 4 "$(one wait frozen)"
one rm frozen >/dev/null
before=$(date +%s)
one run -d --rm --name torn busybox:latest sleep 1000 >/dev/null; one rm -f torn >/dev/null
told() { one events --since "$before" --until "$(($(date +%s) + 1))" --filter container=torn --format '{{.Action}}'; }
is "a removal is told of once" "kill destroy" "$(told | grep -E 'kill|destroy' | xargs)"

one run -d --name asked busybox:latest sh -c 'trap "exit 7" INT; echo ready; while :; do sleep 0.1; done' >/dev/null
ready() { [ "$(one logs asked)" = ready ]; }
eventually 5 "its trap" ready
one stop -s INT asked >/dev/null
is "an end by a signal of the user's choice" 7 "$(one wait asked)"
refused 'Invalid signal: NOSUCH' one stop -s NOSUCH "$(one run -d busybox:latest sleep 1000)"
one rm -f $(one ps -aq) >/dev/null
id=$(one create busybox:latest nosuchprogram)
refused 'executable file not found' one start "$id"
explained() { curl -sS -X POST --unix-socket "$CLUSTER_DIR/n1/swarmd.sock" "http://d/containers/$id/wait" | finds -F '"Error":{"Message":"'; }
eventually 5 "why it did not start, for whoever waits" explained
one rm "$id" >/dev/null

echo "== the node's bridge"
one run -d --name web -p 8085:80 -p 127.0.0.1:8086:80 busybox:latest sh -c "$who" >/dev/null
page() { cluster client curl -sS -m 3 -o /dev/null -w '%{http_code}' "http://198.18.0.11:$1/cgi-bin/who" 2>/dev/null || true; }
served() { [ "$(page 8085)" = 200 ]; }
eventually 10 "a published port" served
is "a port of loopback alone" 000 "$(page 8086)"
is "containers by their ports" "web web" "$(one ps --filter publish=8080-8085 --format '{{.Names}}') $(one ps --filter expose=80/tcp --format '{{.Names}}')"
refused 'port is already allocated' one run --rm -p 8085:80 busybox:latest true
ip=$(one inspect -f '{{.NetworkSettings.IPAddress}}' web)
one run --rm busybox:latest sh -c "$fetch" sh "$ip" >/dev/null || fail "containers on the bridge do not reach each other"
one run --rm busybox:latest ping -c1 -W2 198.18.0.200 >/dev/null || fail "there is no way out"
is "host" "$(cluster run 1 ip -o link | wc -l)" "$(one run --rm --network host busybox:latest ip -o link | wc -l)"
is "none" 1 "$(one run --rm --network none busybox:latest ip -o link | wc -l)"
is "another's network" "$ip" "$(one run --rm --network container:web busybox:latest sh -c "ip -4 -o addr show eth0 | awk '{print \$4}' | cut -d/ -f1")"

echo "== a MAC address of one's own"
is "as asked for" "02:42:ac:11:99:0a" "$(one run --rm --mac-address 02:42:ac:11:99:0a busybox:latest cat /sys/class/net/eth0/address)"
refused "not a valid mac address" one create --mac-address 02:42:zz busybox:latest true
refused "conflicting options: mac-address and the network mode" one create --network host --mac-address 02:42:ac:11:99:0a busybox:latest true
id=$(one create --mac-address 02:42:ac:11:99:0a busybox:latest true)
is "before it runs" "02:42:ac:11:99:0a 02:42:ac:11:99:0a" "$(one inspect -f '{{.Config.MacAddress}} {{.NetworkSettings.Networks.bridge.MacAddress}}' "$id")"
one rm "$id" >/dev/null

echo "== limits are shown as they were asked for, and can be changed while a container runs or rests"
id=$(one create --cpu-period 50000 --cpu-quota 20000 busybox:latest true)
is "a quota" "50000 20000 0" "$(one inspect -f '{{.HostConfig.CpuPeriod}} {{.HostConfig.CpuQuota}} {{.HostConfig.NanoCpus}}' "$id")"
one update --cpu-quota 30000 --memory 64m "$id" >/dev/null
is "a changed quota" "30000 67108864 134217728" "$(one inspect -f '{{.HostConfig.CpuQuota}} {{.HostConfig.Memory}} {{.HostConfig.MemorySwap}}' "$id")"
refused 'Minimum memory limit allowed is 6MB' one update --memory 1m "$id"
refused 'Memory limit should be smaller than already set memoryswap limit' one update --memory 1g "$id"
refused 'Nano CPUs cannot be updated as CPU Period has already been set' one update --cpus 1 "$id"
refused "as there are only $(nproc) CPUs available" one update --cpus 500 "$id"
refused 'Requested CPUs are not available - requested 4000' one update --cpuset-cpus 4000 "$id"
limit='cat /sys/fs/cgroup/memory/memory.limit_in_bytes 2>/dev/null || cat /sys/fs/cgroup/memory.max'
cluster ctl 1 update --memory 128m --memory-swap 256m web >/dev/null
is "the limit of a running container" 134217728 "$(one exec web sh -c "$limit")"
one update --restart no --pids-limit 100 web >/dev/null
is "all that was changed" "134217728 100" "$(one inspect -f '{{.HostConfig.Memory}} {{.HostConfig.PidsLimit}}' web)"
refused 'CPU cfs quota can not be less than 1ms' one create --cpu-quota 10 busybox:latest true
one rm "$id" >/dev/null
is "this machine's address" 198.18.0.11 "$(one run --rm --add-host me:host-gateway busybox:latest awk '$2 == "me" {print $1}' /etc/hosts)"
one run --rm --add-host me:host-gateway busybox:latest ping -c1 -W2 me >/dev/null || fail "a container does not reach its machine"

echo '{"defaultAction":"SCMP_ACT_ALLOW","architectures":["SCMP_ARCH_X86_64","SCMP_ARCH_AARCH64"],"syscalls":[{"names":["mkdir","mkdirat"],"action":"SCMP_ACT_ERRNO"}]}' >"$CLUSTER_DIR/filter.json"
for verb in docker ctl; do
  refused 'Operation not permitted' cluster $verb 1 run --rm --security-opt seccomp="$CLUSTER_DIR/filter.json" busybox:latest mkdir /x
done
echo '{}' >"$CLUSTER_DIR/none.json"
one run --rm --security-opt seccomp="$CLUSTER_DIR/none.json" --security-opt no-new-privileges:false busybox:latest mkdir /x
one run --rm --security-opt label=type:svirt_apache_t busybox:latest true || fail "a label of SELinux is not ignored"
# Fields without effect are named, and the client's own defaults are not.
is "warnings about a plain container" "" "$(one run --rm busybox:latest true 2>&1)"
one run --rm --cpu-rt-period 1000 busybox:latest true >/tmp/out.$$ 2>&1
grep -qF "HostConfig.CpuRealtimePeriod has no effect" /tmp/out.$$ || fail "no warning: $(cat /tmp/out.$$)"
cluster ctl 1 swarm update --max-snapshots 2 >/tmp/out.$$ 2>&1
grep -qF "WARNING: Raft.KeepOldSnapshots has no effect" /tmp/out.$$ || fail "no warning: $(cat /tmp/out.$$)"
cluster ctl 1 swarm update --max-snapshots 0 >/dev/null
# A filter that was asked for holds for privileged containers, too.
refused 'Operation not permitted' one run --rm --privileged --security-opt seccomp="$CLUSTER_DIR/filter.json" busybox:latest mkdir /x

echo "== what containers share"
is "this machine's processes" "$(readlink /proc/self/ns/pid)" "$(one run --rm --pid host busybox:latest readlink /proc/self/ns/pid)"
is "this machine's name" node1 "$(one run --rm --uts host busybox:latest hostname)"
is "another's processes" 1 "$(one run --rm --pid container:web busybox:latest ps | grep -c '^ *1 .*httpd')"
refused 'non-shareable IPC' one run --rm --ipc container:web busybox:latest true
one run -d --name lender --ipc shareable --shm-size 8m -v /lent -v vol:/named:ro busybox:latest sh -c 'echo lent >/lent/f; echo here >/dev/shm/f; exec sleep 1000' >/dev/null
shared() { [ "$(one run --rm --ipc container:lender --volumes-from lender busybox:latest cat /dev/shm/f /lent/f /named/f | xargs)" = "here lent kept" ]; }
eventually 10 "memory and volumes of another" shared
is "the size of its memory" 8192 "$(one exec lender df -k /dev/shm | awk 'END {print $2}')"
refused 'Read-only file system' one run --rm --volumes-from lender busybox:latest touch /named/x
one run -d --name taker --volumes-from lender busybox:latest sleep 1000 >/dev/null; one rm -fv lender >/dev/null
is "a volume that outlives its lender" lent "$(one exec taker cat /lent/f)"
is "a device" 00 "$(one run --rm --device /dev/zero:/dev/nothing:r busybox:latest sh -c 'head -c1 /dev/nothing | od -An -tx1' | xargs)"
is "a link" "$ip" "$(one run --rm --link web:site busybox:latest awk '/site/ {print $1}' /etc/hosts)"
id=$(one create --link web:site --name linked busybox:latest true)
one rm --link linked/site >/dev/null
unlinked() { [ "$(one inspect -f '{{.HostConfig.Links}}' "$id")" = "[]" ]; }
eventually 5 "a link to go" unlinked
refused 'No such container: linked/site' one rm --link linked/site
one rm linked >/dev/null
refused 'cannot join network of a non running container' one run --rm --network "container:$(one create busybox:latest true)" busybox:latest true
refused 'Cannot link to a non running container' one run --rm --link "$(one create busybox:latest true)":x busybox:latest true
one rm -fv taker $(one ps -aq --filter status=created) >/dev/null

echo "== diff, commit"
one run --name work busybox:latest sh -c 'echo more >/new; rm /www/index.html; echo 1 >>/etc/passwd'
is "what it has written" "C /etc C /etc/passwd A /new C /www D /www/index.html" "$(one diff work | xargs)"
is "the same by swarmctl" "$(one diff work)" "$(cluster ctl 1 diff work)"
one commit -m 'a note' -c 'ENV K=v' -c 'EXPOSE 8099' -c 'CMD ["cat", "/new"]' work made:1 >/dev/null
one service create -d --name open --stop-grace-period 1s --no-resolve-image --constraint node.hostname==node1 made:1 sleep 1000 >/dev/null
listed() { one ps --filter name=open. --format '{{.Ports}}' | finds -x 8099/tcp; }
eventually 10 "the ports that a task's image exposes" listed
one service rm open >/dev/null
unused() { [ -z "$(one ps -aq --filter name=open.)" ]; }
eventually 20 "its container to go" unused
is "what a container has changed" "more v" "$(one run --rm made:1) $(one run --rm made:1 sh -c 'echo $K')"
refused '/www/index.html' one run --rm made:1 cat /www/index.html
is "its history" "a note" "$(one history made:1 --format '{{.Comment}}' | head -1)"
is "its parent" "$(one image inspect -f '{{.Id}}' busybox:latest)" "$(one image inspect -f '{{.Parent}}' made:1)"
one images --filter since=busybox:latest --format '{{.Repository}}' | finds -x made || fail "no images made since another"
is "images from before another" "" "$(one images -q --filter before=busybox:latest --filter reference=made)"
one export work | tar -xO new | finds -x more || fail "what a container has written is not exported"
one rm work >/dev/null; one rmi made:1 >/dev/null

echo "== the same by swarmctl"
echo K=file >"$CLUSTER_DIR/variables"
is "variables of a file" "file" "$(ctl run --rm --env-file "$CLUSTER_DIR/variables" busybox:latest sh -c 'echo $K')"
ctl run -d --name flags --cidfile "$CLUSTER_DIR/id" --expose 91 -p 8087:80 --health-cmd true --health-interval 1s -v /data \
  --memory-reservation 8m busybox:latest sleep 1000 >/dev/null
is "a file for its identifier" "$(one inspect -f '{{.Id}}' flags)" "$(cat "$CLUSTER_DIR/id")"
refused 'container ID file found' ctl run --cidfile "$CLUSTER_DIR/id" busybox:latest true
well() { [ "$(one inspect -f '{{.State.Health.Status}}' flags)" = healthy ]; }
eventually 10 "its health" well
is "its ports" "$(one port flags)" "$(ctl port flags)"
is "one of them" 0.0.0.0:8087 "$(ctl port flags 80)"
refused "No public port '91' published for flags" ctl port flags 91
# A health check may be running during one of the two calls.
same_top() { [ "$(one top flags -eo pid,comm | xargs)" = "$(ctl top flags -eo pid,comm | xargs)" ]; }
eventually 20 "the same columns from both clients" same_top
is "what is exported" "$(one export flags | tar -t | sort)" "$(ctl export flags | tar -t | sort)"
ctl save -o "$CLUSTER_DIR/image.tar" busybox:latest
tar -tf "$CLUSTER_DIR/image.tar" | finds -x manifest.json || fail "no manifest in a saved image"
is "a compressed archive of images" "Loaded image: busybox:latest" "$(zstd -c "$CLUSTER_DIR/image.tar" | one load)"
refused 'must be a regular file' ctl save -o /dev/null busybox:latest
one rm -fv flags >/dev/null
"$SWARM_BIN/swarmctl" --host "$(cluster sock 1)" run --name told busybox:latest \
  sh -c 'trap "exit 4" TERM; echo ready; while :; do sleep 0.1; done' >/dev/null & pid=$!
ready() { [ "$(one logs told)" = ready ]; }
eventually 5 "its trap" ready
kill "$pid"; status=0; wait "$pid" || status=$?
is "a signal that is handed on" 4 "$status"
one rm told >/dev/null

echo "== cp, top, df, events"
echo copied >/tmp/cp.$$
one cp /tmp/cp.$$ web:/tmp/in
is "a file copied in" copied "$(one exec web cat /tmp/in)"
one cp web:/www /tmp/tree.$$
is "a tree copied out" "$(one exec web cat /www/cgi-bin/who | sha256sum)" "$(sha256sum </tmp/tree.$$/cgi-bin/who)"
one create --name still busybox:latest true >/dev/null
one cp /tmp/cp.$$ still:/in
one cp still:/in /tmp/back.$$
is "in and out of a container that does not run" copied "$(cat /tmp/back.$$)"
# Both spellings of an accented letter, in a name and a target that are too long for a plain header.
long=$(printf 'e\xcc\x81\xc3\xa9%.0s' {1..30})
mkdir "$CLUSTER_DIR/names"
ln -s "$long" "$CLUSTER_DIR/names/$long"
for copier in one ctl; do
  $copier cp "$CLUSTER_DIR/names" "still:/$copier"
  $copier cp "still:/$copier" "$CLUSTER_DIR/$copier"
  is "a long name that is not ASCII, by $copier" "$long" "$(readlink "$CLUSTER_DIR/$copier/$long")"
done
refused 'Could not find the file /nope in container' one cp still:/nope /tmp/
one rm still >/dev/null
rm -rf /tmp/cp.$$ /tmp/tree.$$ /tmp/back.$$
grep -q httpd <<<"$(one top web)" || fail "top does not show the process"
is "columns that were asked for" "PID COMMAND httpd" "$(one top web -eo pid,comm | awk 'NR == 1 {printf "%s %s ", $1, $2} / httpd/ {print $2}')"
grep -q '^Containers' <<<"$(one system df)" || fail "system df"
echo "== prune, platforms"
one run --name old busybox:latest sh -c 'echo much >/f'
one container prune -f --filter until=1h >/dev/null
is "a container too young to be pruned" old "$(one ps -a --filter name=old --format '{{.Names}}')"
refused 'failed to parse value as time or duration: "never"' one container prune -f --filter until=never
one container prune -f | finds 'Total reclaimed space: [1-9]' || fail "pruning frees nothing"
one image prune -f --filter label=nope --filter until=24h >/dev/null || fail "image prune by label and age"
one rm "$(one create --platform "linux/$(dpkg --print-architecture)" busybox:latest true)" >/dev/null
refused 'does not match the specified platform' one create --pull never --platform linux/s390x busybox:latest true
before=$(date +%s)
one run --rm --name seen busybox:latest true
happened=$(one events --since "$before" --until "$(($(date +%s) + 1))" --filter container=seen --format '{{.Action}}' | xargs)
is "events" "create attach start die destroy" "$happened"
one events --since "$before" --until "$(date +%s)" --filter container=see --filter image=busybox --format '{{.Action}}' | finds -x die || fail "events by the beginning of a name"

echo "== an attachable overlay"
one network create -d overlay --attachable app >/dev/null
one network create -d overlay closed >/dev/null
refused "leave --mac-address out" two run --rm --network app --mac-address 02:42:ac:11:99:0a busybox:latest true
one service create -d --name site --stop-grace-period 1s --network app --replicas 2 busybox:latest sh -c "$who" >/dev/null 2>&1
eventually 20 "the service" runs site 2
refused 'network closed not manually attachable' one run --rm --network closed busybox:latest true
refused 'network nope not found' one run --rm --network nope busybox:latest true
for node in one two; do
  reached() { $node run --rm --network app busybox:latest sh -c "$fetch" sh site >/tmp/out.$$; }
  eventually 10 "the service's address from node $node" reached
  is "tasks by name from $node" 2 "$($node run --rm --network app busybox:latest nslookup tasks.site | grep -c '^Address: 10\|^Address [0-9]*: 10')"
done
two run -d --name debug --network app --network-alias helper busybox:latest sh -c "$who" >/dev/null
found() { one run --rm --network app busybox:latest sh -c "$fetch" sh "$1" >/tmp/out.$$ 2>&1; }
eventually 10 "a standalone container by its name from another node" found debug
eventually 10 "by its alias" found helper
is "tasks by network" "$(one ps -q --filter name=site)" "$(one ps -q --filter network=app)"
is "tasks of another network" "" "$(one ps -q --filter network=closed)"
is "the swarm's networks that a worker has" "app ingress" "$(two network ls --filter scope=swarm --format '{{.Name}}' | sort | xargs)"
is "one of them" "overlay swarm" "$(two network inspect -f '{{.Driver}} {{.Scope}}' app)"
task=$(one ps -q --no-trunc --filter name=site | head -1)
eventually 10 "from a task" cluster enter 1 "$task" curl -sS -m 3 "http://$(two inspect -f '{{.NetworkSettings.Networks.app.IPAddress}}' debug)/cgi-bin/who"
refused 'is in use by' one network rm app
is "tasks that are listed" 2 "$(one service ps -q site | wc -l)"

echo "== kill -9 of swarmd"
pid=$(two inspect -f '{{.State.Pid}}' debug)
address=$(two inspect -f '{{.NetworkSettings.Networks.app.IPAddress}}' debug)
cluster stop 2; cluster start 2 >/dev/null
again() { [ "$(two inspect -f '{{.State.Pid}} {{.NetworkSettings.Networks.app.IPAddress}}' debug)" = "$pid $address" ]; }
eventually 20 "the container to be adopted" again
eventually 10 "and found" found debug
is "exec after adoption" ok "$(two exec debug echo ok)"
two rm -f debug >/dev/null
unknown() { ! one run --rm --network app busybox:latest nslookup debug >/dev/null 2>&1; }
eventually 10 "the name to go" unknown
pid=$(one inspect -f '{{.State.Pid}}' web)
one run -d --name ever --restart always busybox:latest sleep 1000 >/dev/null
cluster stop 1; cluster start 1 >/dev/null
served || eventually 20 "the published port after a restart" served
is "the adopted container" "$pid" "$(one inspect -f '{{.State.Pid}}' web)"

echo "== connect and disconnect, networks of the node"
one network create br1 >/dev/null
refused 'only when connecting to networks with user configured subnets' one run --rm --network br1 --ip 172.18.0.9 busybox:latest true
refused 'user specified IP address is supported on user defined networks only' one run --rm --network host --ip 172.18.0.9 busybox:latest true
one run -d --name shown --network br1 --expose 81 -p 8067:80 busybox:latest sleep 1000 >/dev/null
one ps --filter name=shown --format '{{.Ports}}' | finds -F '81/tcp, 0.0.0.0:8067->80/tcp' || fail "ports: $(one ps --filter name=shown --format '{{.Ports}}')"
one rm -f shown >/dev/null
is "a network of the node" "bridge local" "$(one network ls --filter name=br1 --format '{{.Driver}} {{.Scope}}')"
one run -d --name db --network br1 busybox:latest sleep 1000 >/dev/null
one run --rm --network br1 busybox:latest ping -c1 -W2 db >/dev/null || fail "no names on a user-defined bridge"
one run -d --name early --network br1 --link late:store busybox:latest sleep 1000 >/dev/null
is "a link to who is not there yet" "[late:store]" "$(one inspect -f '{{.NetworkSettings.Networks.br1.Links}}' early)"
one run -d --name late --network br1 busybox:latest sleep 1000 >/dev/null
eventually 10 "who is there now" one exec early ping -c1 -W2 store
one rm -f early late >/dev/null
one network connect br1 web
one exec db sh -c "$fetch" sh web >/dev/null || fail "a connected container is not found"
refused 'has active endpoints' one network rm br1
one network disconnect br1 web
refused 'is not connected to network' one network disconnect br1 web
refused 'network nope not found' one network disconnect nope web
# Names may look like the beginning of an identifier.
short=$(one network inspect -f '{{.Id}}' br1 | cut -c1)
one network create "$short" >/dev/null || fail "no network can be called $short"
one network rm "$short" >/dev/null
one network inspect br1 >/dev/null || fail "network $short was removed, and br1 with it"
one run -d --name alone --network none busybox:latest sleep 1000 >/dev/null
is "links of who joins a container without networks" lo "$(one run --rm --network container:alone busybox:latest ls /sys/class/net | xargs)"
refused 'private (none) mode' one network connect br1 alone
one network disconnect none alone
one network connect br1 alone
one exec alone ping -c1 -W2 db >/dev/null || fail "who has left none is on no other network"
one rm -f alone >/dev/null
one network connect app web
eventually 10 "a container that joined the overlay" found web
one network disconnect app web
one rm -f web db ever >/dev/null
one network rm br1 >/dev/null

echo "== networks from a configuration, and on the node's own LAN"
one network create --config-only --subnet 10.99.0.0/24 --ip-range 10.99.0.32/28 --label from=cfg cfg >/dev/null
is "a configuration" "null local true" "$(one network inspect -f '{{.Driver}} {{.Scope}} {{.ConfigOnly}}' cfg)"
refused 'cannot create endpoint on configuration-only network' one run --rm --network cfg busybox:latest true
one network create --config-from cfg br2 >/dev/null
is "a network from it" "bridge cfg 10.99.0.0/24 cfg" "$(one network inspect -f '{{.Driver}} {{.ConfigFrom.Network}} {{(index .IPAM.Config 0).Subnet}} {{.Labels.from}}' br2)"
is "its address" 10.99.0.32 "$(one run --rm --network br2 busybox:latest sh -c "ip -4 -o addr show eth0 | awk '{print \$4}' | cut -d/ -f1")"
refused 'configuration network "cfg" is in use' one network rm cfg
one network rm br2 cfg >/dev/null
refused "no link eth9" one network create -d macvlan -o parent=eth9 lan
refused "vlan id must be between 1-4094, received: 4095" one network create -d macvlan -o parent=eth0.4095 lan
one network create -d macvlan --subnet 198.18.0.0/24 --ip-range 198.18.0.96/28 --gateway 198.18.0.200 -o parent=eth0 lan >/dev/null
one run -d --name street --network lan busybox:latest sh -c "$who" >/dev/null
eventually 5 "a container on the LAN" cluster client curl -sS -m 1 http://198.18.0.96/cgi-bin/who
is "its client" 198.18.0.200 "$(cluster client curl -sS -m 3 http://198.18.0.96/cgi-bin/who | awk '{print $2}')"
one run --rm --network lan busybox:latest ping -c1 -W2 street >/dev/null || fail "no names on the LAN"
cluster stop 1; cluster start 1 >/dev/null
is "after a restart" 198.18.0.200 "$(cluster client curl -sS -m 3 http://198.18.0.96/cgi-bin/who | awk '{print $2}')"
one rm -f street >/dev/null
one network rm lan >/dev/null
one service rm site >/dev/null

echo "== nothing is left"
gone() { one network rm app >/dev/null 2>&1; }
eventually 20 "the attachments to be given back" gone
left() { "$1" ps -a --format '{{.Names}} {{.Status}} {{.Command}}'; }
none() { [ -z "$(left one; left two)" ]; }
eventually 10 "containers to be gone, that their clients have left" none
same() { [ "$(cluster run 1 ip -o link | grep -c swm-)" = "$links" ]; }
eventually 10 "the links of the networks to go" same
is_consistent
echo "ok"
