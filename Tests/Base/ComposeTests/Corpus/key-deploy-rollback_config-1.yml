version: "3.8"
services:
  a:
    image: x
    deploy:
      rollback_config: {parallelism: 0, delay: 1s, order: start-first, failure_action: pause, monitor: 2s, max_failure_ratio: 1}
