services:
  a:
    image: x
    cap_add: [net_admin, CAP_CHOWN, all, sys_time]
    cap_drop: [CHOWN, KILL, kill]
    healthcheck: {disable: true}
    dns: [1.1.1.1, 2.2.2.2]
    extra_hosts: {z: 1.1.1.1, a: "::1"}
    environment: [B=1, A=2, C, Z=]
    command: []
    entrypoint: ""
    ulimits: {z: 1, a: {soft: 1, hard: 2}}
    stop_grace_period: 0s
    init: false
    credential_spec: {config: c}
    logging: {driver: x}
  b:
    image: x
    healthcheck: {test: [NONE]}
    dns_search: a
    cap_drop: [ALL]
    labels: {com.docker.stack.namespace: mine}
    deploy: {labels: {com.docker.stack.image: mine}}
    credential_spec: {registry: r}
    logging: {options: {a: 1}}
  c:
    image: x
    healthcheck: {interval: 5s}
    stop_grace_period: 90s
    isolation: hyperv
    user: "1"
    deploy:
      update_config: {}
      rollback_config: {parallelism: 2, delay: 1s, failure_action: pause, monitor: 2s, max_failure_ratio: 0.5, order: start-first}
      resources: {limits: {cpus: "1.5"}, reservations: {}}
      placement: {constraints: [], preferences: []}
  d:
    image: x
    deploy:
      resources: {limits: {memory: 64m, pids: 0}, reservations: {cpus: "0.25", generic_resources: [{discrete_resource_spec: {kind: a, value: 1}}]}}
      placement: {constraints: ["a==b", "c != d"], preferences: [{spread: a}, {spread: b}], max_replicas_per_node: 3}
      restart_policy: {condition: any, delay: 1s, max_attempts: 0, window: 0s}
configs: {c: {file: c1.txt}}
