# Deploying two drawn stack files in turn ends like deploying only the second, on a real node.
# It compares specs, containers, mounts, DNS and published ports, as DeploymentTests does in the simulator.
source "$(dirname "$0")/common.sh"
share_one_node

# pick VARIABLE CHOICE...
pick() { local choices=("${@:2}"); printf -v "$1" %s "${choices[RANDOM % ${#choices[@]}]}"; }
# draw SEED: two services, which share out two ports and two volumes. Each answers with its name and its port.
draw() {
  local first second name turn replicas order network value file target endpoint index=0
  RANDOM=$1
  pick first web www
  pick second api worker api
  pick turn 0 1
  echo 'services:'
  for name in "$first" "$second"; do
    pick replicas 1 1 2
    pick order stop-first start-first
    pick network 'default: {}' 'default: {aliases: [alias]}' 'default: {}, back: {}'
    pick value '' 'A: one' 'A: two, B: three'
    pick file '' '{source: settings, target: /etc/settings}' '{source: settings, target: /settings, mode: 0400}'
    pick target 80 81
    pick endpoint /data /data:ro /other
    cat <<YAML
  $name:
    image: busybox:latest
    command: [sh, -c, 'mkdir /www; echo $name $target >/www/index.html; exec httpd -f -p $target -h /www']
    stop_grace_period: 0s
    environment: {$value}
    configs: [$file]
    networks: {$network}
    ports: ['\${PORTS}$((index ^ turn)):$target']
    volumes: ['data$((index ^ turn)):$endpoint']
    deploy: {replicas: $replicas, update_config: {order: $order, monitor: 100ms, parallelism: 0}}
YAML
    index=1
  done
  pick value one two
  echo "configs: {settings: {content: $value}}"
  echo 'networks: {back: {}}'
  echo 'volumes: {data0: {}, data1: {}}'
}

# deploy STACK PORTS SEED...: PORTS is a port number without its last digit.
deploy() {
  local seed
  for seed in "${@:3}"; do
    PORTS=$2 "$root/Scripts/cluster" ctl 1 stack deploy -c "$CLUSTER_DIR/$seed.yml" --resolve-image never --prune --wait \
      --timeout 120s "$1" >>"$CLUSTER_DIR/$1.log" 2>&1 || return
  done
}

# facts STACK PORTS: without the stack's name, IDs, addresses and the versions of configs.
facts() {
  local service container name names
  names=$(docker network ls --no-trunc --format 's/{{.ID}}/{{.Name}}/g;')
  for service in $(docker stack services --format '{{.Name}}' "$1" | sort); do
    docker service inspect --format '{{json .Spec}}' "$service"
    for container in $(docker ps -q --filter "label=com.docker.swarm.service.name=$service"); do
      docker inspect --format '{{.Config.Env}} {{.Config.Cmd}} {{range .Mounts}}{{.Name}}:{{.Destination}}:{{.RW}} {{end}}' "$container"
      docker exec "$container" sh -c 'for f in /settings /etc/settings; do [ ! -e $f ] || { stat -c "%n %a" $f; cat $f; echo; }; done
        for name in web www api worker alias; do
          echo $name $(nslookup -type=a $name. | grep -c ^Name) $(nslookup -type=a tasks.$name. | grep -c ^Name)
        done'
    done
  done | sed -E "$names s/$1/STACK/g; s/\"ConfigID\":\"\w+\"//g; s/settings\.[0-9]+/settings/g; s/\"PublishedPort\":$2/PORT/g"
  for name in 0 1; do on_host 1 curl -fsS -m 5 "http://127.0.0.1:$2$name/"; done
}
ends_alike() {
  facts "edited$1" "$((2 * $1 + 1000))" >"$CLUSTER_DIR/edited" && facts "direct$1" "$((2 * $1 + 1001))" >"$CLUSTER_DIR/direct" &&
    diff "$CLUSTER_DIR/edited" "$CLUSTER_DIR/direct"
}

# Each of REDEPLOY_SEEDS, from 1 to 999, stands for two files.
for seed in ${REDEPLOY_SEEDS:-1 2}; do
  draw "$seed" >"$CLUSTER_DIR/$seed.yml"
  draw "$((seed + 1000))" >"$CLUSTER_DIR/$((seed + 1000)).yml"
  deploy "direct$seed" "$((2 * seed + 1001))" "$((seed + 1000))" &
  deploy "edited$seed" "$((2 * seed + 1000))" "$seed" "$((seed + 1000))" || fail "seed $seed: $(cat "$CLUSTER_DIR/edited$seed.log")"
  wait $! || fail "seed $seed: $(cat "$CLUSTER_DIR/direct$seed.log")"
  eventually 10 "seed $seed: the same end on both paths" ends_alike "$seed"
  finds -E '^(web|www) 1 [12]$' "$CLUSTER_DIR/direct" || fail "seed $seed: no DNS answer in $(cat "$CLUSTER_DIR/direct")"
  ctl stack rm "edited$seed" "direct$seed" >/dev/null
done
