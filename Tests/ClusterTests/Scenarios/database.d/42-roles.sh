# shellcheck shell=bash disable=SC2154
# Traffic follows whichever task has a certain file, and clients that only wait are reset when that changes.
roles=$CLUSTER_DIR/roles
mkdir -p "$roles"
ctl network create --driver overlay roles >/dev/null
# shellcheck disable=SC2016 # the task expands it
create member --replicas 3 --replicas-max-per-node 1 --network roles --publish 8042:80 --hostname 'm{{.Task.Slot}}' \
  --mount "type=bind,source=$roles,target=/roles" --primary-http 80/primary busybox:latest \
  sh -c 'mkdir /www; ln -s /roles/$HOSTNAME /www/primary; '"$who"
has_roles() { [ "$(task member '"\(.Slot) \(.Status.Role)"' | sort | cut -d' ' -f2 | xargs)" = "$*" ]; }
eventually 30 "three replicas" has_roles replica replica replica
node=$(ctl service ps --format '{{.Name}} {{.Node}}' member | sed -n 's/^member.3 node//p')
inside() { cluster enter "$node" member.3 "$@"; }
lookup() { inside dig +short +time=2 +tries=1 "$1" @127.0.0.11 | sort | xargs; }
vip=$(lookup member)
answers() {
  [[ $(inside curl -sm 5 "$vip/cgi-bin/who") = "$1 "* ]] &&
    [ "$(cluster client curl -sm 5 198.18.0.1{1,2,3}:8042/cgi-bin/who | cut -d' ' -f1 | xargs)" = "$1 $1 $1" ]
}
refused '\(7\)' inside curl -sSm 5 "$vip"
(ctl explain member || true) | finds 'the probe fails with http 80: status 404' || fail "explain does not say why"

touch "$roles/m1"
eventually 10 "traffic to the primary" answers m1
is "replicas.member" "$(printf '%s\n' "$(lookup m2)" "$(lookup m3)" | sort | xargs)" "$(lookup replicas.member)"
is "the addresses of tasks.member" 3 "$(lookup tasks.member | wc -w)"

waiter='
import socket, sys
connection = socket.create_connection(sys.argv[1:3], timeout=50)
print("connected", flush=True)
try:
    print(connection.recv(1))
except ConnectionResetError:
    print("reset")'
inside python3 -c "$waiter" "$vip" 80 >"$roles/inside" &
cluster client python3 -c "$waiter" "198.18.0.1$node" 8042 >"$roles/outside" &
waiters_say() { [ "$(cat "$roles/inside" "$roles/outside" | xargs)" = "$* $*" ]; }
eventually 10 "two connections" waiters_say connected

echo "a second claim"
touch "$roles/m2"
eventually 10 "the conflict" has_roles primary rival replica
answers m1 || fail "the second claim got traffic"
waiters_say connected || fail "the second claim ended connections"
ctl events --since 5m --until 0s | finds 'service primary .*state=conflict' || fail "the conflict has no event"

rm "$roles/m1"
eventually 10 "traffic to the new primary" answers m2
eventually 10 "the resets" waiters_say connected reset
is_consistent 1
ctl service rm member >/dev/null
eventually 30 "the network's removal" ctl network rm roles
