# yaml-language-server: $schema=./stack.schema.json
# Trivy for a swarm: it judges each new image, and scans all running images every night.
#
#   (umask 077; head -c 24 /dev/urandom | base64 >token)
#   swarmctl stack deploy --build --wait -c stack.yml scanner
#   swarmctl policy image set --scanner http://127.0.0.1:4955 --scanner-token-file token --scanner-timeout 1m \
#     --scanner-exempt-stack scanner --scanner-mode warn
#
# To refuse vulnerable images, repeat the last command with `--scanner-mode enforce`.
# The alerts of the monitoring stack expect the name `scanner`. See Sources/Documentation/policies.md.
name: scanner

x-program: &program
  image: scanner_trivy
  build: .
  init: true
  cap_drop: [ALL]

x-rules: &rules
  # The lowest severity that counts: UNKNOWN, LOW, MEDIUM, HIGH or CRITICAL
  SEVERITY: "${SEVERITY:-HIGH}"

# Trivy fetches this index of about 1 GB on a node when it first finds a JAR file there.
x-java: &java
  TRIVY_JAVA_DB_REPOSITORY: "${JAVA_DATABASE:-}"

services:
  # It keeps the database of vulnerabilities up to date, and serves the nightly findings as metrics.
  server:
    <<: *program
    command: [python3, server.py]
    environment:
      <<: *rules
      # A mirror of Trivy's database, such as registry.example.com/trivy-db:2
      TRIVY_DB_REPOSITORY: "${DATABASE:-}"
    configs: [exceptions]
    volumes: ["database:/data", "/var/run/docker.sock:/var/run/docker.sock:ro"]
    healthcheck:
      test: [CMD, python3, trivy.py]
      # The first download can be slow.
      start_period: 30m
      start_interval: 2s
    deploy:
      labels:
        com.swarmd.api.role: viewer
        com.swarmd.volume.on-loss: start-empty
        prometheus.io/port: "8080"
      placement: {constraints: ["node.role == manager"]}
      update_config: {failure_action: rollback}

  # Each manager asks its own hook, which reads the image from that manager.
  hook:
    <<: *program
    command: [python3, hook.py]
    environment:
      <<: [*rules, *java]
    configs: [exceptions]
    secrets: [token]
    ports: ["${SCANNER_PORT:-4955}:8080"]
    volumes: ["hook:/data", "/var/run/docker.sock:/var/run/docker.sock:ro"]
    deploy:
      mode: global
      labels:
        # The lowest role that may read an image's files
        com.swarmd.api.role: operator
        com.swarmd.lb.policy: prefer-local
        com.swarmd.publish.address: 127.0.0.1
      placement: {constraints: ["node.role == manager"]}
      resources:
        limits: {memory: "${SCAN_MEMORY:-1G}"}
      update_config: {failure_action: rollback}

  scan:
    <<: *program
    command: [python3, nightly.py]
    environment:
      <<: *java
      NODE_ID: "{{.Node.ID}}"
      NODE: "{{.Node.Hostname}}"
    volumes: ["scan:/data", "/var/run/docker.sock:/var/run/docker.sock:ro"]
    deploy:
      mode: global-job
      resources:
        limits: {cpus: "1", memory: "${SCAN_MEMORY:-1G}"}
      labels:
        com.swarmd.api.role: operator
        com.swarmd.cron.schedule: "${SCAN_SCHEDULE:-15 1 * * *}"
        com.swarmd.cron.timeout: 6h

volumes:
  database:
  hook:
  scan:

configs:
  exceptions:
    file: ./exceptions.txt

secrets:
  token:
    file: ./token
