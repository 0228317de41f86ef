# A job that closes the egress of the service in an alert's label `service`. alertmanager.yml sends it the alerts.
#
#   STACKS=shop,blog swarmctl stack deploy --wait -c egress.yml responses
#
# The service keeps its tasks, its clients and its own networks. Deployments and rollbacks leave its egress closed.
# `swarmctl quarantine --release SERVICE` reopens it, as far as the service's list and its stack's allow.
services:
  egress:
    # swarmctl comes from the node, so it is upgraded with the swarm.
    image: debian:13-slim
    command:
      - sh
      - -ec
      # The quotes and `--` keep the label from becoming more arguments or an option.
      - |
        service=$${SWARMD_ALERT_LABEL_service:?the alert names no service}
        swarmctl quarantine --egress --reason "run $$SWARMD_RUN of $$JOB" -- "$$service" >/dev/null
        echo "Closed the egress of $$service. To reopen it, run: swarmctl quarantine --release $$service"
    user: "65534"
    cap_drop: [ALL]
    environment:
      JOB: "{{.Service.Name}}"
      SWARM_HOST: unix:///var/run/docker.sock
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro
      - ${SWARMCTL_PATH:-/usr/bin/swarmctl}:/usr/local/bin/swarmctl:ro
    deploy:
      mode: replicated-job
      placement: {constraints: ["node.role == manager"]}
      labels:
        com.swarmd.cron.alerts: "true"
        # One failing run must not delay the others.
        com.swarmd.cron.overlap: allow
        com.swarmd.cron.timeout: 10m
        com.swarmd.cron.history: "50"
        com.swarmd.api.role: operator
        com.swarmd.api.stacks: "${STACKS:?set it to the stacks whose services an alert may close}"
