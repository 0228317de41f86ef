# Log drivers: the bytes of each driver against those of Docker Engine 20.10, and replay to Debian's rsyslog.
# Every collector runs inside a node's network and mount namespaces.
# shellcheck source=/dev/null
source "$(dirname "$0")/common.sh"
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=Tests/ClusterTests/Scenarios/lib/oracle.sh
source "$(dirname "$0")/lib/oracle.sh"
# start_in_node DIRECTORY CMD...: starts CMD in the background, inside node 1 of the cluster at DIRECTORY.
start_in_node() { local holder; holder=$(cat "$1/n1/holder.pid"); shift; nsenter -t "$holder" -m -n "$@" & }
has_lines() { [ "$(wc -l <"$1")" -ge "$2" ]; }

echo "== every driver sends what Docker sends"
output='printf "<a> \"é\" \377\t\342\200\250\n\n"; head -c 17000 /dev/zero | tr "\0" x; echo; printf last >&2'
# The collector, the number of messages that it gets, and the driver's options.
cases=(
  "fluentd-tcp-24224 5"
  "fluentd-tcp-5001 5 fluentd-address=tcp://127.0.0.1:5001 fluentd-sub-second-precision=true fluentd-request-ack=true"
  "gelf-tcp-5002 4 gelf-address=tcp://127.0.0.1:5002"
  "gelf-udp-5003 4 gelf-address=udp://127.0.0.1:5003"
  "gelf-udp-5004 4 gelf-address=udp://127.0.0.1:5004 gelf-compression-type=none"
  "gelf-udp-5005 4 gelf-address=udp://127.0.0.1:5005 gelf-compression-type=zlib"
  "syslog-udp-5006 4 syslog-address=udp://127.0.0.1:5006"
  "syslog-tcp-5007 4 syslog-address=tcp://127.0.0.1:5007 syslog-format=rfc5424micro syslog-facility=local3"
  "journald-unix-0 5"
)
# observe ENGINE DIRECTORY: leaves what each collector got, and the json-file log, in $work/ENGINE.
observe() (
  local engine=$1 out=$work/$1 entry name count options option flags
  local run=("$engine" docker 1 run --network none -l a.b=c -e FOO=bar --log-opt labels=a.b --log-opt env-regex=^F)
  mkdir "$out"
  "$engine" up 1 >/dev/null
  start_in_node "$2" /usr/bin/python3 "$here/log-drivers/collectors.py" "$out" "${cases[@]%% *}"
  trap 'kill $! 2>/dev/null' EXIT
  eventually 20 "the collectors of $engine" test -e "$out/ready"
  for entry in "${cases[@]}"; do
    read -r name count options <<<"$entry"
    flags=(--log-driver "${name%%-*}" --log-opt tag=shop)
    for option in $options; do flags+=(--log-opt "$option"); done
    "${run[@]}" -d --rm --name "$name" "${flags[@]}" busybox:latest sh -c "$output" >/dev/null
  done
  "${run[@]}" --name file --log-opt 'tag={{.Name}}' busybox:latest sh -c "$output" >/dev/null 2>&1
  for entry in "${cases[@]}"; do
    read -r name count options <<<"$entry"
    eventually 20 "$count messages from $engine at $name" has_lines "$out/$name" "$count"
    sort -o "$out/$name" "$out/$name"
  done
  sed -E 's/"time":"[-0-9T:]{19}(\.[0-9]*[1-9])?Z"}$/TIME/' "$("$engine" docker 1 inspect -f '{{.LogPath}}' file)" |
    sort >"$out/json-file"
)
observe oracle "$CLUSTER_DIR-oracle" &
observe cluster "$CLUSTER_DIR"
wait $!
diff -r "$work/oracle" "$work/cluster" | cut -c1-900 || fail "swarmd (>) sends other bytes than Docker (<)"
is "the drivers in info" "[fluentd gelf journald json-file local syslog]" "$(docker info -f '{{.Plugins.Log}}')"
id=$(docker inspect -f '{{.Id}}' file)
is "LogPath" "$CLUSTER_DIR/n1/data/containers/$id/$id-json.log" "$(docker inspect -f '{{.LogPath}}' file)"
is "config.v2.json" "/file busybox:latest c" \
  "$(jq -r '"\(.Name) \(.Config.Image) \(.Config.Labels["a.b"])"' "$CLUSTER_DIR/n1/data/containers/$id/config.v2.json")"
docker logs --details file 2>/dev/null | finds -E '^FOO=bar,a.b=c,tag=file x{17000}$' || fail "a long line with details"

echo "== containers run while their collector is down"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=collector -days 1 \
  -addext subjectAltName=IP:127.0.0.1 -keyout "$work/key.pem" -out "$work/cert.pem" 2>/dev/null
service() { ctl service create -d -q --no-resolve-image --stop-grace-period 0s --name "$@" >/dev/null; }
syslog=(--log-driver syslog --log-opt 'tag={{index (split .Name ".") 0}}' --log-opt)
service tcp "${syslog[@]}" syslog-address=tcp://127.0.0.1:514 --log-opt cache-max-size=200k \
  busybox:latest sh -c 'seq 20000; exec sleep 600'
service long --log-driver local busybox:latest sh -c 'yes é | head -50000 | tr -d "\n"; echo; exec sleep 600'
short() { docker run --rm --network none --name "$1" "${syslog[@]}" "${@:2}" busybox:latest seq 500 >/dev/null; }
short udp syslog-address=udp://localhost
short unix syslog-address=unixgram:///run/syslog.sock
short tls syslog-address=tcp+tls://127.0.0.1:6514 --log-opt syslog-format=rfc5424 \
  --log-opt "syslog-tls-ca-cert=$work/cert.pem" --log-opt "syslog-tls-cert=$work/cert.pem" \
  --log-opt "syslog-tls-key=$work/key.pem"
short untrusted syslog-address=tcp+tls://127.0.0.1:6514
(short missing syslog-address=tcp+tls://127.0.0.1 --log-opt syslog-tls-ca-cert=/none 2>&1 || true) |
  finds '/none is not a readable PEM file' || fail "a missing certificate is not reported"
has_all_lines() { [ "$(docker service logs --raw --tail 1 tcp)" = 20000 ]; }
eventually 30 "the last line in service logs" has_all_lines
is_whole() { [ "$("$1" service logs --tail 1 long | sed 's/^long[^|]*| //' | wc -c)" = 100001 ]; }
eventually 20 "a long line in one piece" is_whole docker
is_whole ctl || fail "swarmctl does not print a long line in one piece"

echo "== rsyslog gets every line once, after a crash of swarmd and after its own restart"
cat >"$work/rsyslog.conf" <<END
global(defaultNetstreamDriverCAFile="$work/cert.pem" defaultNetstreamDriverCertFile="$work/cert.pem"
  defaultNetstreamDriverKeyFile="$work/key.pem")
module(load="imudp")
module(load="imptcp")
module(load="imtcp" streamDriver.name="ossl" streamDriver.mode="1" streamDriver.authMode="x509/certvalid")
module(load="imuxsock" sysSock.use="off")
input(type="imudp" address="127.0.0.1" port="514" rcvbufSize="1m")
input(type="imptcp" address="127.0.0.1" port="514")
input(type="imtcp" address="127.0.0.1" port="6514")
input(type="imuxsock" socket="/run/syslog.sock")
template(name="file" type="string" string="$work/got-%programname%")
template(name="line" type="string" string="%msg%\n")
daemon.info action(type="omfile" dynaFile="file" template="line")
END
start_rsyslog() { start_in_node "$CLUSTER_DIR" rsyslogd -n -iNONE -f "$work/rsyslog.conf" 2>/dev/null; rsyslog=$!; }
# received TAG COUNT
received() {
  eventually 30 "$2 lines of $1" has_lines "$work/got-$1" "$2"
  tr -d ' ' <"$work/got-$1" | sort -n | cmp - <(seq "$2") || fail "lines of $1 are missing or repeated"
}
restart_swarmd() { cluster stop 1 KILL; cluster start 1; }
restart_swarmd
start_rsyslog
received tcp 20000
for name in udp unix tls; do received $name 500; done
buffers() { [ "$(find "$CLUSTER_DIR/n1/data/log-buffers" -mindepth 1 -maxdepth 1 | wc -l)" = "$1" ]; }
eventually 20 "only the buffers of tcp and untrusted to be left" buffers 2
[ ! -e "$work/got-untrusted" ] || fail "lines were sent to a collector whose certificate is not trusted"
kill "$rsyslog"; wait "$rsyslog"
docker exec "$(docker ps -q -f name=^tcp)" sh -c 'seq 20001 20100 >/proc/1/fd/1'
restart_swarmd
start_rsyslog
received tcp 20100

echo "== a collector that hangs and is killed loses no line"
kill -STOP "$rsyslog"
docker run --name hung --network none "${syslog[@]}" syslog-address=tcp://127.0.0.1:514 busybox:latest seq 10000 >/dev/null
is_stalled() { cluster run 1 ss -tno dport = 514 | finds persist; }
eventually 20 "the collector's socket buffer to fill" is_stalled
is "lines in logs meanwhile" 10000 "$(docker logs hung | wc -l)"
kill -KILL "$rsyslog"; wait "$rsyslog" 2>/dev/null || true
start_rsyslog
received hung 10000
kill "$rsyslog"; wait "$rsyslog"
