# Second deployments: ports that pass between services, and edits of networks and volumes that cannot take effect.
# shellcheck shell=bash
files=$(mktemp -d "$CLUSTER_DIR/edits-XXXXXX")
# edit_service NAME PORT [KEYS]: it answers with its name.
edit_service() {
  echo "  $1: {image: 'busybox:latest', stop_signal: SIGKILL, hostname: $1, command: httpd -f -h /etc, ports: [$2],"
  echo "    deploy: {placement: {constraints: [node.hostname==node2]}, update_config: {monitor: 1ms}}, ${3:-}}"
}
# edit_deploy [FLAG...]: takes the services, and what follows them, from its input.
edit_deploy() {
  { echo services:; cat; } >"$files/stack.yml"
  ctl stack deploy -q --wait --timeout 90s --resolve-image never -c "$files/stack.yml" "$@" edits >"$files/out" 2>"$files/err" ||
    { local code=$?; cat "$files/err"; return $code; }
}
edit_answers() { [ "$(cluster client curl -fsS -m 2 "http://198.18.0.11:$1/hostname")" = "$2" ]; }
edit_says() { finds -E -e "$1" "$files/err" || fail "no '$1' in: $(cat "$files/err")"; }

echo "-- ports"
{ edit_service a 8470:80; edit_service b 8471:80; } | edit_deploy
{ edit_service a 8471:80 'depends_on: [b]'; edit_service b 8470:80; } | edit_deploy
eventually 20 "the swapped port of a" edit_answers 8471 a
eventually 20 "the swapped port of b" edit_answers 8470 b
if { edit_service a 8471:80; edit_service c 8470:80; } | edit_deploy; then fail "c has taken the port of b"; fi
edit_says 'edits_b is in no file.*--prune'
edit_says '^Nothing was changed'
ctl stack rollback -q --no-image-check edits >/dev/null
eventually 30 "the port after the rollback" edit_answers 8470 a

echo "-- from host mode to the routing mesh"
edit_mode() {
  echo "  m: {image: 'busybox:latest', stop_signal: SIGKILL, hostname: m, command: httpd -f -h /etc,"
  echo "    ports: [{target: 80, published: 8472, mode: $1}], deploy: {replicas: 2, update_config: {monitor: 1ms}}}"
}
edit_mode host | edit_deploy
edit_mode ingress | edit_deploy
edit_says '^Harm: port 8472/tcp in host mode of service edits_m closes'
eventually 20 "the port in the routing mesh" edit_answers 8472 m

echo "-- networks and volumes"
edit_storage() {
  edit_service c 8470:80 'volumes: ["data:/data"]'
  echo "volumes: {data: {driver_opts: {type: tmpfs, device: tmpfs, o: size=$1}}}"
  echo "networks: {default: {attachable: $2}}"
}
edit_storage 1m false | edit_deploy --prune
eventually 20 "the port of the pruned service" edit_answers 8470 c
! finds 'not applied' "$files/err" || fail "a warning without a difference: $(cat "$files/err")"
for _ in first second; do
  edit_storage 2m true | edit_deploy --wait=false >/dev/null && status=0 || status=$?
  is "the status of edits without effect" 3 "$status"
  edit_says '^volume edits_data: the new driver_opts.o is not applied on node2'
  edit_says "^network edits_default: the file's attachable is not applied"
done
is "the history" failed "$(ctl stack history --format '{{.Outcome}}' edits | head -1)"
eventually 20 "the service after the failed deployment" edit_answers 8470 c
ctl service update -d --publish-rm 8470 --mount-add src=edits_data,dst=/more,volume-opt=type=nfs edits_c >/dev/null 2>"$files/err"
edit_says '--publish-rm 8470 matches nothing.*80/tcp'
edit_says 'volume edits_data: .*driver_opts.type.* on node2'
ctl stack rm --wait edits >/dev/null
