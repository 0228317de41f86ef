# Redis on three nodes, whose primary three Sentinels choose. See Sources/Documentation/databases.md.
# Redis answers before its replicas have a write, so A FAIL-OVER CAN LOSE ACKNOWLEDGED WRITES.
#
#   head -c 24 /dev/urandom | base64 -w 0 | swarmctl secret create redis_password -
#   swarmctl stack deploy --build --wait -c stack.yml cache
#
# Clients join the network cache_default, mount the same secret, and connect to redis:6379.
name: cache

x-member: &member
  build: .
  image: redis-sentinel
  init: true
  configs: [{source: member, target: /usr/local/bin/member, mode: 0555}]
  secrets: [redis_password]
  volumes: ["data:/data"]

x-options: &options
  # Updates and drains wait while a member is out.
  com.swarmd.disruption.max: 1
  com.swarmd.volume.single-writer: "true"
  com.swarmd.drain.timeout: 0s

services:
  redis:
    <<: *member
    hostname: redis-{{.Task.Slot}}
    command: [member, redis]
    deploy:
      replicas: 3
      placement: {max_replicas_per_node: 1}
      labels:
        <<: *options
        com.swarmd.primary.cmd: member is-primary
        com.swarmd.primary.hand-over: member hand-over
        com.swarmd.ready.cmd: member is-ready

  sentinel:
    <<: *member
    hostname: sentinel-{{.Task.Slot}}
    command: [member, sentinel]
    deploy:
      replicas: 3
      placement: {max_replicas_per_node: 1}
      labels:
        <<: *options
        com.swarmd.allow.from: redis,sentinel
        com.swarmd.ready.tcp: 26379

volumes:
  data:
    name: '{{.Service.Name}}-{{.Task.Slot}}'

configs:
  member: {file: member.sh}

secrets:
  redis_password: {external: true}
