x-once: &once
  image: busybox:latest
  command: sleep 1000
  stop_signal: SIGKILL
  deploy: {restart_policy: {condition: none}}
services:
  typo:
    <<: *once
    profiles: [typo]
    command: ["redis-server --requirepass ${PASSWORD}"]
  mount:
    <<: *once
    profiles: [mount]
    volumes: ["share:/share"]
  loud:
    <<: *once
    profiles: [loud]
    environment: {PASSWORD: "${PASSWORD}"}
    command: [sh, -c, "echo cannot log in with $$PASSWORD; exit 1"]
  sick:
    <<: *once
    profiles: [sick]
    environment: {PASSWORD: "${PASSWORD}"}
    healthcheck: {test: "echo $$PASSWORD is wrong; false", interval: 100ms, retries: 1}
volumes:
  share: {driver_opts: {type: cifs, device: //127.0.0.1/a, o: "user=me,password=${PASSWORD}"}}
