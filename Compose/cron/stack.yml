# yaml-language-server: $schema=./stack.schema.json
# A job that runs every night. Deploying it starts no run.
#
#   swarmctl stack deploy --wait -c stack.yml cron
#   swarmctl service trigger cron_report && swarmctl service runs cron_report
name: cron

services:
  report:
    image: busybox:latest
    # A task can run twice if its node is cut off, so make the work safe to repeat.
    command: ["sh", "-c", "echo report $$SWARMD_RUN for $$SWARMD_RUN_TIME"]
    deploy:
      mode: replicated-job
      restart_policy: {condition: on-failure, max_attempts: 2, delay: 30s}
      labels:
        com.swarmd.cron.schedule: "30 2 * * *"
        com.swarmd.cron.timezone: UTC
        com.swarmd.cron.timeout: 1h
