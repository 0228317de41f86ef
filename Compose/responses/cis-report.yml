# A job that checks the swarm against the CIS Docker Benchmark every night, and keeps 30 reports.
#
#   swarmctl stack deploy --wait -c cis-report.yml cis
#   swarmctl service runs --logs last cis_report
#
# A run fails if the report has a problem, which fires the alert ScheduledJobFailing of the monitoring stack.
services:
  report:
    # swarmctl comes from the node, so it is upgraded with the swarm.
    image: debian:13-slim
    command: [swarmctl, doctor, --cis]
    user: "65534"
    cap_drop: [ALL]
    read_only: true
    security_opt: ["no-new-privileges:true"]
    environment:
      SWARM_HOST: unix:///var/run/docker.sock
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro
      - ${SWARMCTL_PATH:-/usr/bin/swarmctl}:/usr/local/bin/swarmctl:ro
    deploy:
      mode: replicated-job
      restart_policy: {condition: none}
      placement: {constraints: ["node.role == manager"]}
      resources:
        limits: {cpus: "1", memory: 256M, pids: 512}
      labels:
        com.swarmd.cron.schedule: "${CIS_SCHEDULE:-15 3 * * *}"
        com.swarmd.cron.timeout: 10m
        com.swarmd.cron.history: "30"
        com.swarmd.api.role: operator
