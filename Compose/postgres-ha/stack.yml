# yaml-language-server: $schema=./stack.schema.json
# PostgreSQL on three nodes, which survives the loss of one. Patroni chooses the primary, and keeps its lock in etcd.
# See Sources/Documentation/databases.md. Install restic on the nodes, and keep a copy of the target's password.
#
#   swarmctl volume target add --password-file FILE offsite s3:https://HOST/BUCKET
#   head -c 24 /dev/urandom | base64 -w 0 | swarmctl secret create postgres_password -
#   head -c 24 /dev/urandom | base64 -w 0 | swarmctl secret create replication_password -
#   swarmctl stack deploy --build --wait -c stack.yml postgres
#
# Clients join the network postgres_default, mount postgres_password, and connect to db:5432 as postgres.
name: postgres

x-member: &member
  build: .
  image: postgres-ha
  init: true

x-three-nodes: &three-nodes
  replicas: 3
  placement: {max_replicas_per_node: 1}

x-options: &options
  # Updates and drains wait while a member is out.
  com.swarmd.disruption.max: 1
  com.swarmd.volume.single-writer: "true"
  # A member is rebuilt on a free node once its own is removed, or has been silent for this long.
  com.swarmd.reschedule.after: 15m
  com.swarmd.volume.on-loss: start-empty
  # The members never close their connections to each other.
  com.swarmd.drain.timeout: 0s

services:
  db:
    <<: *member
    hostname: db-{{.Task.Slot}}
    command: [member, start]
    stop_grace_period: 1m
    configs:
      - {source: member, target: /usr/local/bin/member, mode: 0555}
      - {source: patroni, target: /etc/patroni.yml}
      - {source: prepare, target: /prepare.py}
      - {source: watch, target: /watch.py}
    secrets: [postgres_password, replication_password]
    volumes: ["data:/data"]
    deploy:
      <<: *three-nodes
      # A member refuses to start with a mistake in patroni.yml.
      update_config: {failure_action: rollback}
      labels:
        <<: *options
        com.swarmd.allow.from: "*:5432,db"
        # Patroni's answer, to which watch.py adds a warning while the primary cannot commit.
        com.swarmd.primary.http: 8009/primary
        com.swarmd.primary.hand-over: member hand-over
        # Passes on the primary, and on a replica that confirms its commits.
        com.swarmd.ready.http: 8008/read-only-quorum?lag=16MB
        com.swarmd.backup.target: "${BACKUP_TARGET:-offsite}"
        com.swarmd.backup.mode: command
        com.swarmd.backup.command: pg_dumpall
        # In UTC.
        com.swarmd.backup.schedule: "0 3 * * *"
        com.swarmd.backup.keep: 7d,4w
        # A large database needs a longer com.swarmd.backup.verify-timeout than the 5 minutes.
        com.swarmd.backup.verify: "0 5 * * *"
        com.swarmd.backup.verify-command: member verify

  etcd:
    <<: *member
    hostname: etcd-{{.Task.Slot}}
    command: [bash, /etcd.sh]
    configs: [{source: etcd, target: /etcd.sh}]
    volumes: ["etcd:/data"]
    deploy:
      <<: *three-nodes
      labels:
        <<: *options
        com.swarmd.allow.from: db:2379,etcd
        com.swarmd.ready.http: 2379/health

volumes:
  data:
    name: '{{.Service.Name}}-{{.Task.Slot}}'
  etcd:
    name: '{{.Service.Name}}-{{.Task.Slot}}'

configs:
  member: {file: member.sh}
  patroni: {file: patroni.yml}
  prepare: {file: prepare.py}
  watch: {file: watch.py}
  etcd: {file: etcd.sh}

# `swarmctl secret rotate` also changes the password in the database.
secrets:
  postgres_password: {external: true}
  replication_password: {external: true}
