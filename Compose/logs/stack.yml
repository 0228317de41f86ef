# yaml-language-server: $schema=./stack.schema.json
# Central logs: VictoriaLogs keeps the lines of all tasks and the audit log, and vmauth gives each team its own stacks.
#
#   sh team.sh add ops --all
#   swarmctl stack deploy -c stack.yml --wait logs
#   swarmctl swarm update --log-driver central
#
# By default, vmauth is published only on the nodes' loopback. See Sources/Documentation/logs.md.
name: logs

# With the swarm's default driver, the store would log to itself, and nothing could be read of why it is down.
x-service: &service
  logging: {driver: local}
  read_only: true
  cap_drop: [ALL]
  networks: [stores]

x-store: &store
  <<: *service
  image: victoriametrics/victoria-logs:v1.54.0
  # Go frees memory sooner as it nears this size, and so stays below the limit.
  environment: {GOMEMLIMIT: "${LOGS_HEAP:-180MiB}"}
  stop_grace_period: 1m
  deploy:
    resources:
      limits: {memory: "${LOGS_MEMORY:-256M}"}
    labels:
      # The nodes never close their connections, so waiting for that would only delay a restart.
      com.swarmd.drain.timeout: 0s
      com.swarmd.health.http: "9428/health"
      com.swarmd.volume.single-writer: "true"

services:
  store:
    <<: *store
    command:
      - -storageDataPath=/data
      - -retentionPeriod=${LOGS_RETENTION:-30d}
      - -retention.maxDiskSpaceUsageBytes=${LOGS_SIZE:-10GiB}
      # A crash loses what is only in memory.
      - -inmemoryDataFlushInterval=1s
      - -syslog.listenAddr.tcp=:5514
      # A team's token is a filter on the first of these.
      - -syslog.streamFields.tcp=["swarm.stack","swarm.service","swarm.task","swarm.node"]
      # Each field of a line takes memory while the line waits to be stored.
      - -syslog.ignoreFields.tcp=["priority","facility","facility_keyword","format","hostname","proc_id","msg_id"]
    # Whoever reaches this port can write lines under any name, so only the nodes themselves may.
    ports: ["127.0.0.1:5514:5514"]
    volumes: ["lines:/data"]

  # A store has one retention, and a flood of lines must not push out the audit log.
  audit:
    <<: *store
    command:
      - -storageDataPath=/data
      - -retentionPeriod=${AUDIT_RETENTION:-400d}
      - -retention.maxDiskSpaceUsageBytes=${AUDIT_SIZE:-2GiB}
    volumes: ["audit:/data"]

  shipper:
    <<: *service
    image: busybox:latest
    command: [sh, /ship-audit.sh]
    init: true
    configs: [{source: ship_audit, target: /ship-audit.sh}]
    volumes:
      # Through the API, it would need an admin's rights.
      - ${SWARMD_DATA_DIR:-/var/lib/swarmd}/audit:/audit:ro
      - {type: tmpfs, target: /tmp}
    depends_on: [audit]
    deploy:
      # Every manager has the whole log.
      placement: {constraints: ["node.role == manager"]}
      resources:
        limits: {memory: 64M}

  auth:
    <<: *service
    image: victoriametrics/vmauth:v1.156.0
    command:
      - -auth.config=/run/secrets/teams
      # Its own pages, such as /metrics and /debug/pprof, need no token.
      - -httpInternalListenAddr=127.0.0.1:8426
    user: "65534"
    ports: ["${LOGS_PORT:-8427}:8427"]
    networks: [stores, readers]
    secrets: [teams]
    deploy:
      resources:
        limits: {memory: 128M}
      labels:
        com.swarmd.health.tcp: "8427"
        com.swarmd.publish.address: "${LOGS_ADDRESS:-127.0.0.1}"

networks:
  # The stores ask for no token, so no other service may join this network.
  stores: {internal: true}
  # For Grafana and other readers
  readers: {internal: true}

volumes:
  lines:
  audit:

secrets:
  teams:
    # team.sh writes it.
    file: ./teams.yml

configs:
  ship_audit:
    file: ./ship-audit.sh
