services:
  a:
    image: x
    environment: {A: 1, B: 2, C: 3, D: }
    labels: {a: 1, b: 2}
    command: a b
    entrypoint: e
    dns: [1.1.1.1]
    cap_add: [A]
    ports: ["80:80", "81:81", "90", "91"]
    volumes: ["/x:/b", "vol:/a", "/anon"]
    secrets: [s1, {source: s2, target: q, mode: 0400}]
    configs: [{source: z}, {source: c}]
    networks: {n1: {aliases: [a], ipv4_address: 1.1.1.1, driver_opts: {a: b}}, n2: }
    logging: {driver: json-file, options: {a: 1, b: 2}}
    ulimits: {nofile: {soft: 1, hard: 2}, nproc: 5}
    healthcheck: {test: [CMD, a], retries: 3, interval: 5s}
    deploy: {replicas: 3, placement: {constraints: [a==b], preferences: [{spread: a}]}, update_config: {parallelism: 3, order: start-first}, resources: {limits: {cpus: "1", memory: 1g}}, labels: {a: b}}
    tty: true
    build: {context: a, args: {A: 1}}
    extra_hosts: ["a:1.1.1.1"]
    env_file: variables.env
    stop_grace_period: 5s
    depends_on: [b]
    credential_spec: {file: x}
    x-foo: {a: 1}
    init: true
    sysctls: {a: 1}
    tmpfs: [/a]
networks: {n1: {driver: a, attachable: true}, n2: }
volumes: {v: {driver: a}}
x-a: 1
x-b: {a: 1}
