services:
  web:
    image: busybox:latest
    command: [sleep, "1000000"]
    stop_signal: SIGKILL
    secrets: [key]
    deploy:
      placement: {constraints: [node.hostname==node1]}
      restart_policy: {delay: 100ms}
      update_config: {monitor: 100ms}
secrets:
  key: {file: "${KEY_FILE}"}
