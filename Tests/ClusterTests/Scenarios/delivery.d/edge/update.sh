# A part of 40-edge.sh: `edge update` under requests. The edge runs on node 2, which has a registry on its loopback.
# shellcheck shell=bash disable=SC2154
echo "a newer image (at $SECONDS s)"
mirror=127.0.0.1:5099/traefik
newest=$(grep -oP '^traefik:\K\S+' "$root/Compose/images.txt")
printf 'version: 0.1\nstorage: {inmemory: {}}\nhttp: {addr: "127.0.0.1:5099"}\n' >registry.yml
serve_in_background run 2 docker-registry serve registry.yml
servers+=("${background_servers[@]}")
# publish TAG INSTRUCTION: only the registry has the result.
publish() {
  printf 'FROM %s\n%s\n' "$EDGE_IMAGE" "$2" | cluster ctl 2 build -q -t "$mirror:$1" -f - app >/dev/null
  eventually 10 "the push" cluster ctl 2 push "$mirror:$1"
  cluster ctl 2 image rm "$mirror:$1" >/dev/null
}
# updates PATTERN [FLAGS...]
updates() {
  cluster ctl 2 edge update --quiet "${@:2}" >output 2>&1 || fail "edge update: $(cat output)"
  finds -E "$1" output || fail "edge update: $(cat output)"
}
edge_settings() {
  ctl service inspect edge | jq '.[0].Spec | del(.TaskTemplate | .ContainerSpec.Image, .Placement.Platforms)'
}
edge_tasks() { ctl service ps -q --filter desired-state=running edge; }
doctor_notes_edge() { { cluster ctl 2 doctor || true; } | finds 'Remedy: swarmctl edge update'; }

settings=$(edge_settings) served=$(certificate shop.example.com)
start_load shop.example.com
# The present image was loaded on the nodes, so it needs no registry.
refused 'cannot look up' ctl edge update --image $mirror:absent
publish v3.7 'ENV BUILD=1'
updates "^Updated edge from $EDGE_IMAGE to $mirror:v3.7@sha256:" --image $mirror:v3.7
doctor_notes_edge || fail "doctor does not note the earlier version"
tasks=$(edge_tasks)
updates '^Nothing is newer'
publish "$newest" 'ENTRYPOINT ["/bin/false"]'
refused "failed, and edge went back to $mirror:v3.7@" cluster ctl 2 edge update --quiet
refused "failed, and edge went back" cluster ctl 2 edge update --quiet --no-resolve-image --image $mirror:absent
is "the edge's tasks after the failed updates" "$tasks" "$(edge_tasks)"
publish "$newest" 'ENV BUILD=2'
updates "^Updated edge from $mirror:v3.7@sha256:.* to $mirror:$newest@sha256:"
! doctor_notes_edge || fail "doctor notes the new image"
is "the statuses during the updates" 200 "$(stop_load | cut -d' ' -f1 | sort -u)"
is "the edge's settings" "$settings" "$(edge_settings)"
is "the certificate" "$served" "$(certificate shop.example.com)"
updates '^Updated' --no-resolve-image --image "$EDGE_IMAGE"
stop_servers
