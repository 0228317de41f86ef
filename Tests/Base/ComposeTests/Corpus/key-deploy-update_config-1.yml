version: "3.8"
services:
  a:
    image: x
    deploy:
      update_config: {parallelism: 2, delay: 10s, order: stop-first, failure_action: continue, monitor: 1m, max_failure_ratio: 0.25}
