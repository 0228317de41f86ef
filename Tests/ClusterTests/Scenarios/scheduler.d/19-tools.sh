# What management tools send and read, with tasks on the worker. Scripts/differential compares more of it with Docker.
# shellcheck shell=bash disable=SC2016
post() { api "$1" "$2" --fail -X POST -H 'Content-Type: application/json' -d "${3:-}"; }
worker() { cluster ctl 4 "$@"; }
tasks() { ctl service ps --quiet --no-trunc "$1" | xargs; }
ctl network create -d overlay --attachable wide >/dev/null
worker network create --config-only plain >/dev/null
ctl network create -d bridge --scope swarm --config-from plain near >/dev/null
post 1 /services/create '{"Name": "form", "TaskTemplate": {"Networks": [{"Target": "wide"}, {"Target": "near"}],
  "Placement": {"Constraints": ["node.hostname==node4"]}, "ContainerSpec": {"Image": "busybox", "Command": [],
  "Args": ["sleep", "600"], "Env": ["B=2", "A=1"], "Mounts": [], "Hostname": "", "StopSignal": "KILL"}}}' >/dev/null
eventually 30 "a task on a network whose configuration has no subnet" runs form 1

echo "== another spelling replaces no task"
before=$(tasks form) service=$(api 1 /services/form)
post 1 "/services/form/update?version=$(jq .Version.Index <<<"$service")" "$(jq '.Spec | .EndpointSpec = {Mode: "vip"} |
  .TaskTemplate.ContainerSpec += {Env: ["A=1", "B=2"], Hosts: [], DNSConfig: {}}' <<<"$service")" >/dev/null
docker service scale --detach form=2 >/dev/null
eventually 30 "the second task" runs form 2
[[ $(tasks form) == *$before* && $(tasks form | wc -w) = 2 ]] || fail "a task was replaced: $(ctl service ps form)"
is "the containers of the image" 2 "$(worker ps -q --filter name=form --filter ancestor=docker.io/library/busybox | wc -l)"

echo "== a container's host name resolves on another node, and the worker shows the network"
ctl run -d --name server --hostname broker --network wide --stop-signal KILL busybox:latest sleep 600 >/dev/null
eventually 20 "the host name" ctl service exec form nslookup -type=a broker.
shown() { api 4 '/networks/wide?verbose=true' | jq -c '[(.Services | map_values(.Tasks | length)), (.Containers, .Peers | length)]'; }
is "the worker's services, containers with the balancer, and peers" '[{"form":2},3,2]' "$(shown)"

echo "== a container is recreated from what inspect shows"
ctl run -d --name home --network host --stop-signal KILL busybox:latest sleep 600 >/dev/null
for name in server home; do
  old=$(api 1 "/containers/$name/json")
  ctl stop $name >/dev/null
  ctl rename $name old
  ctl network disconnect --force "$(jq -r '.NetworkSettings.Networks[].NetworkID' <<<"$old")" old
  post 1 "/containers/create?name=$name" \
    "$(jq '.Config + {HostConfig, NetworkingConfig: {EndpointsConfig: .NetworkSettings.Networks}}' <<<"$old")" >/dev/null
  ctl start $name >/dev/null
  ctl rm --force old $name >/dev/null
done

ctl service rm form >/dev/null
eventually 30 "the overlay's removal" ctl network rm wide
eventually 30 "the bridge's removal" ctl network rm near
eventually 30 "the configuration's removal" worker network rm plain

ctl image import -c 'ENTRYPOINT ["/bin/false"]' - with-entrypoint <"$CLUSTER_DIR/busybox.tar" >/dev/null
is "a container without the image's entry point" ran "$(docker run --rm --entrypoint '' with-entrypoint /bin/echo ran)"
ctl image rm with-entrypoint >/dev/null
