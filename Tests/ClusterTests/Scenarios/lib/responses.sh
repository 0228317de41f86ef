# For the parts that test Compose/responses. Source it after parts.sh, with `work` set to a directory.
# shellcheck shell=bash disable=SC2154
shipped=$root/Compose/responses

# deploy FILE STACK SERVICE: an example, with busybox and this machine's libraries in place of Debian's image.
deploy() {
  ldd "$SWARM_BIN/swarmctl" | grep -o '/[^ ]*' | jq -Rn --arg service "$3" '{services: {($service): {
    image: "busybox:latest", environment: {PATH: "/usr/local/bin:/bin"}, volumes: [inputs | "\(.):\(.):ro"]
  }}}' >"$work/libraries.yml"
  STACKS=shop SWARMCTL_PATH=$SWARM_BIN/swarmctl CIS_SCHEDULE='0 0 29 2 *' ctl stack deploy --wait --timeout 60s \
    --resolve-image never -c "$shipped/$1" -c "$work/libraries.yml" "$2" >/dev/null
}
# start_alertmanagers PORT...: with the shipped configuration and a new token. They repeat each alert every second.
start_alertmanagers() {
  local port
  ctl token create -q --role alerter --stack responses alertmanager >"$work/swarm_token"
  cp "$scenario_dir/api.pem" "$work/swarm_ca"
  sed -E "s|/run/secrets|$work|; s|//manager|//198.18.0.1|; s/_interval: .*/_interval: 1s/" "$shipped/alertmanager.yml" \
    >"$work/alertmanager.yml"
  for port; do
    serve_in_background client prometheus-alertmanager --config.file "$work/alertmanager.yml" \
      --storage.path "$work/$port" --web.listen-address "127.0.0.1:$port" --cluster.listen-address ""
  done
}
