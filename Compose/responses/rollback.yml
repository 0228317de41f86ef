# A job that rolls back the last update of the service in an alert's label `service`. alertmanager.yml sends it the
# alerts. Leave out stacks whose updates cannot be undone, such as those that migrate a database.
#
#   STACKS=shop,blog swarmctl stack deploy --wait -c rollback.yml responses
#   swarmctl service runs --logs last responses_rollback
#
# It undoes only a recent update that came before the alert, and never a rollback. Otherwise its log says why.
# The next deployment of the stack brings the update back, so correct the stack's file too.
services:
  rollback:
    # swarmctl comes from the node, so it is upgraded with the swarm.
    image: debian:13-slim
    command:
      - sh
      - -ec
      # The quotes and `--` keep the label from becoming more arguments or an option.
      - |
        service=$${SWARMD_ALERT_LABEL_service:?the alert names no service}
        # A short label could match the start of another service's ID.
        name=$$(swarmctl service inspect --format '{{.Spec.Name}}' -- "$$service")
        [ "$$name" = "$$service" ] || { echo "The alert's label service is not the name of a service."; exit 1; }
        exec swarmctl service rollback --detach --since "$$WINDOW" --until "$${SWARMD_ALERT_STARTS_AT:?}" -- "$$name"
    user: "65534"
    cap_drop: [ALL]
    environment:
      # An update that began longer ago than this is taken to be unrelated.
      WINDOW: "${ROLLBACK_WINDOW:-1h}"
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
        com.swarmd.api.role: deployer
        com.swarmd.api.stacks: "${STACKS:?set it to the stacks whose services an alert may roll back}"
