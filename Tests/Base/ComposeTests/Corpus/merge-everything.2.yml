services:
  a:
    environment: {B: "", C: , E: 5}
    labels: {a: , c: 3}
    command: c
    dns: [1.1.1.1, 2.2.2.2]
    cap_add: [A, B]
    ports: ["80:8080/udp", "82:82", "92"]
    volumes: ["/y:/b:ro", "other:/c"]
    secrets: [{source: s1, uid: "5"}, s0]
    configs: [{source: z, mode: 0}]
    networks: {n1: {aliases: [c], driver_opts: {c: d}}, n0: }
    logging: {options: {a: , c: 5}}
    ulimits: {nofile: 5, nproc: 0}
    healthcheck: {test: [CMD, b], retries: 0}
    deploy: {replicas: 0, placement: {constraints: [c==d]}, update_config: {parallelism: 0, monitor: 0s}, resources: {limits: {cpus: "2"}}, labels: {c: d}}
    tty: false
    build: {args: {A: 2, B: 1}}
    extra_hosts: ["b:1.1.1.1", "a:1.1.1.1"]
    stop_grace_period: 0s
    depends_on: [c, b]
    credential_spec: {registry: y}
    x-foo: {b: 1}
    x-bar: 2
    init: false
    sysctls: {a: "", b: 2}
    tmpfs: [/b]
  b: {image: y}
  c: {image: y}
networks: {n1: {internal: true}, n3: , n0: }
volumes: {v: , vol: , other: }
x-a: 2
x-c: 1
secrets: {s0: {file: x}, s1: {file: x}, s2: {file: x}}
configs: {z: {file: x}, c: {file: x}}
