# A nightly pipeline: `extract` runs at 02:30, then `transform` and `archive` side by side, then `report`.
#
#   swarmctl stack deploy -c Compose/pipeline.yml --wait nightly
#   swarmctl service trigger nightly_extract && swarmctl service runs nightly_report

x-step: &step
  image: busybox:latest
  # Every job of one night gets the same SWARMD_RUN_TIME, also in a retry.
  command: ["sh", "-c", "echo $$STEP for $$SWARMD_RUN_TIME"]
  environment:
    STEP: "{{.Service.Name}}"

x-job: &job
  mode: replicated-job
  restart_policy: {condition: on-failure, max_attempts: 2, delay: 30s}

services:
  extract:
    <<: *step
    deploy:
      <<: *job
      labels:
        com.swarmd.cron.schedule: "30 2 * * *"
        com.swarmd.cron.timezone: Europe/Berlin
        com.swarmd.cron.deadline: 3h
        com.swarmd.cron.timeout: 1h
  transform:
    <<: *step
    deploy:
      <<: *job
      labels:
        com.swarmd.cron.after: extract
  archive:
    <<: *step
    deploy:
      <<: *job
      labels:
        com.swarmd.cron.after: extract
  report:
    <<: *step
    deploy:
      <<: *job
      labels:
        com.swarmd.cron.after: transform,archive
