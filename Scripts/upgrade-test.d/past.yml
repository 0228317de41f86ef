services:
  web:
    image: busybox:latest
    command: $RUN
    stop_signal: SIGKILL
    deploy:
      placement: {constraints: [node.hostname==node1]}
      restart_policy: {delay: 100ms}
      update_config: {monitor: 1s, failure_action: rollback}
      rollback_config: {monitor: 1ms}
