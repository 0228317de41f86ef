# A job that checks the swarm against the CIS Docker Benchmark every night, and keeps 30 reports.
#
#   swarmctl stack deploy --wait -c cis-report.yml cis
#   swarmctl service runs --logs last cis_report
#
# A run fails if a required check has a problem, which fires the alert ScheduledJobFailing of the monitoring stack.
services:
  report:
    # swarmctl comes from the node, so it is upgraded with the swarm.
    image: debian:13-slim
    command:
      - sh
      - -c
      - |
        report=$$(swarmctl doctor --cis)
        [ -n "$$report" ] || exit 2
        printf '%s\n' "$$report"
        for check in $$REQUIRED; do
          case $$report in *"PROBLEM  $$check "*) echo "The required check $$check has a problem."; exit 1 ;; esac
        done
    user: "65534"
    cap_drop: [ALL]
    read_only: true
    environment:
      # The numbers of the checks that must pass. By default: no service is privileged, or has an admin's API socket.
      REQUIRED: "${CIS_REQUIRED-5.5 5.32}"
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
