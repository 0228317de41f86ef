# The verbs of `system`, and a container that joins networks.
# shellcheck shell=bash disable=SC2154 # newest-client.sh defines `work`.
# An import may name a range of ports, and this client parses only single ports.
succeeds create --name source busybox:latest true
docker export source | succeeds import --change 'EXPOSE 7000-7001' - ranged:1
succeeds run --detach --name lone --label spare --stop-signal KILL --publish-all --volume first:/data ranged:1 sleep 600
prints 'map[7000/tcp:{} 7001/tcp:{}]' container inspect --format '{{.Config.ExposedPorts}}' lone
shows '7001/tcp -> ' port lone
succeeds network connect --alias other --ip 10.31.0.20 second lone
succeeds network connect first lone
prints 10.31.0.20 container inspect --format '{{.NetworkSettings.Networks.second.IPAddress}}' lone
for name in first second; do succeeds network disconnect $name lone; done
lists lone ps --size
succeeds logs --tail -1 lone
shows 'ranged:1' image ls

shows 'Server: swarmd' version
shows '"MinAPIVersion":"1\.24"' version --format json
shows 'Is Manager: true' system info
shows '"ControlAvailable":true' system info --format json
shows '^Containers +[1-9]' system df
shows '"Type":"Local Volumes"' system df --format json
shows '^ranged +1 ' system df --verbose
says '^first +[1-9]' "the volumes of system df --verbose"
says ' lone$' "the containers of system df --verbose"
shows '"Names":"lone"' system df --verbose --format json
shows 'service create .*name=web' system events --since 1h --until 0s --filter type=service
shows '"Action":"remove"' system events --until 0s --filter scope=swarm --format json

succeeds stop lone
shows 'Deleted Containers' system prune --force --filter label=spare
says '^second$' "the networks of system prune"
is_pruned() { run network prune --force --filter label=tier=front --filter until=0s && finds -x first "$work/out"; }
eventually 20 "the unused network to be pruned" is_pruned
