# The verbs of `service`, with the options whose values the client parses.
# shellcheck shell=bash disable=SC2154 # newest-client.sh defines `work`.
quick=(--no-resolve-image --stop-signal KILL --update-monitor 100ms --rollback-monitor 100ms --network first)
# shellcheck disable=SC2016 # The task's shell expands it.
succeeds service create --quiet --name web "${quick[@]}" --label tier=front --env WORD=one \
  --publish 8080:80 --publish mode=host,published=8053,target=53,protocol=udp --dns 192.0.2.1 --dns 2001:db8::1 \
  --host name.example:192.0.2.2 --mount source=first,target=/data --mount type=tmpfs,target=/t,tmpfs-size=1m \
  --limit-memory 64M --limit-pids 50 --ulimit nofile=100:200 --cap-drop NET_RAW --oom-score-adj 5 \
  --constraint node.role==manager --placement-pref spread=node.labels.disk --log-opt max-size=1m \
  --secret first --config first busybox:latest sh -c 'echo $WORD $(cat /run/secrets/first /first); exec httpd -f'
succeeds service create --detach --name plain "${quick[@]}" --endpoint-mode dnsrr --mode global busybox:latest sleep 600
shows 'job complete' service create --name job --no-resolve-image --mode replicated-job --replicas 2 \
  busybox:latest true
eventually 20 "the global service" runs plain 1

lists 'web' service ls
prints 'web 1/1 *:8080->80/tcp' service ls --filter label=tier=front --format '{{.Name}} {{.Replicas}} {{.Ports}}'
prints job service ls --filter mode=replicated-job --format '{{.Name}}'
for name in plain job web; do inspects $name service; done
prints '[192.0.2.1 2001:db8::1]' service inspect web \
  --format '{{.Spec.TaskTemplate.ContainerSpec.DNSConfig.Nameservers}}'
for verb in "service ps web" "node ps self"; do
  # shellcheck disable=SC2086 # a list of words
  {
    lists 'web\.1' $verb
    shows '^[a-z0-9]{25} +web\.1 .*8053->53/udp' $verb --no-trunc
    prints web.1 $verb --filter desired-state=Running --filter name=web --format '{{.Name}}'
  }
done
prints 'Complete Complete' service ps job --filter desired-state=complete --format '{{.DesiredState}}'
shows '^web\.1\.[a-z0-9]{25}@node1 +\| one secret config' service logs --no-trunc --since 1h --tail 5 web
shows '^20.*Z .*one secret config' service logs --raw --timestamps --details web

# A service without a virtual IP has an empty one.
shows '"plain": \{' network inspect --verbose first
shows '^10\.30\.0\.[0-9]+$' network inspect --verbose --format '{{.Services.web.VIP}}' first
shows 'Target: 80, Publish: 8080' network inspect --verbose ingress
shows '"IPAddress": "10\.30\.0\.' container inspect "$(docker ps --quiet --filter name=web)"
shows '"10\.30\.0\.[0-9]+/24"' inspect --type task "$(docker service ps --quiet web)"

logged() { docker service logs --raw web | finds "^$1 "; }
succeeds service update --quiet --env-add WORD=two --dns-add 192.0.2.3 --dns-rm 192.0.2.1 --publish-rm 53/udp web
eventually 10 "the updated task's line" logged two
shows 'State:\s+(updating|completed)' service inspect --pretty web
succeeds service rollback --quiet --detach web
prints '[WORD=one]' service inspect --format '{{.Spec.TaskTemplate.ContainerSpec.Env}}' web
shows 'web scaled to 0' service scale --detach web=0
# The end of the rollback is a write, which would overtake the client's next one.
has_rolled_back() { ! docker service inspect web | finds rollback_started; }
eventually 30 "the end of the rollback" has_rolled_back
shows web service update --detach --rollback web
prints 'job plain web' service rm job plain web

# A name in place of a name server's address must not hide all services from this client.
curl -sS --unix-socket "$CLUSTER_DIR/n1/swarmd.sock" http://node/services/create \
  --json '{"Name": "odd", "Mode": {"Replicated": {"Replicas": 0}},
  "TaskTemplate": {"ContainerSpec": {"Image": "busybox:latest", "DNSConfig": {"Nameservers": ["dns.example"]}}}}' |
  finds 'Nameservers other than IP addresses' || fail "no warning about a name server that is no address"
prints odd service ls --format '{{.Name}}'
succeeds service rm odd
