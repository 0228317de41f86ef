version: "3.13"
x-top: {a: 1, b: [1, 2], f: 1.5, n: null, t: true, s: "yes"}
services:
  web:
    image: nginx:1.25
    build: {context: ., args: {A: b}}
    command: sh -c "echo 'hi  there'"
    entrypoint: ["/e", "x y"]
    cap_add: [NET_ADMIN]
    environment: {A: 1, B: "x: y", C: , D: 1.50, E: "", F: "true", G: "123", H: "multi\nline\n", I: " lead"}
    labels: [a=b, c]
    ports: ["80", "8080:80", "9000-9002:9000-9002/udp", 81, {target: 5, published: 6, mode: host}]
    volumes: ["/a", "v:/b:ro,nocopy", "./x:/c:rshared", {type: tmpfs, target: /t, tmpfs: {size: 100}}, {type: volume, source: v, target: /q, volume: {nocopy: true, subpath: z}}]
    networks: {front: {aliases: [x, y], driver_opts: {a: b}, ipv4_address: 1.2.3.4}, back: }
    deploy:
      mode: replicated
      replicas: 3
      labels: {z: 1}
      update_config: {parallelism: 2, delay: 1m30s, failure_action: rollback, monitor: 0s, max_failure_ratio: 0.3, order: start-first}
      rollback_config: {parallelism: 0}
      resources: {limits: {cpus: '0.50', memory: 1.5g, pids: 3}, reservations: {cpus: '0.1', memory: 20M, generic_resources: [{discrete_resource_spec: {kind: gpu, value: 2}}]}}
      restart_policy: {condition: on-failure, delay: 5s, max_attempts: 3, window: 120s}
      placement: {constraints: [node.role == manager], preferences: [{spread: node.labels.zone}], max_replicas_per_node: 2}
      endpoint_mode: vip
    healthcheck: {test: curl x, interval: 1m30s, timeout: 10s, retries: 3, start_period: 40s, start_interval: 1s}
    secrets: [s1, {source: s2, target: t2, uid: '1', gid: '2', mode: 0440}]
    configs: [c1, {source: c2, target: /t2, mode: 0444}]
    logging: {driver: json-file, options: {max-size: 10m, max-file: 3, q: null}}
    ulimits: {nproc: 65535, nofile: {soft: 20000, hard: 40000}}
    sysctls: {net.core.somaxconn: 1024}
    extra_hosts: ["a:1.2.3.4", "b=[::1]"]
    dns: 8.8.8.8
    dns_search: [a.b]
    stop_grace_period: 1m
    stop_signal: SIGTERM
    tty: true
    stdin_open: true
    init: true
    read_only: true
    user: "0:0"
    working_dir: /w
    hostname: h
    isolation: default
    restart: always
    tmpfs: /run
    depends_on: [db]
    expose: ["80", 81]
    container_name: cn
    devices: [/dev/a:/dev/b]
    domainname: d
    external_links: [a]
    ipc: host
    links: [db]
    mac_address: aa:bb
    network_mode: host
    pid: host
    privileged: true
    security_opt: [a]
    shm_size: 64M
    userns_mode: host
    cgroup_parent: c
    cgroupns_mode: host
    credential_spec: {file: x}
    x-svc: 1
  db:
    image: pg
networks:
  front: {driver: overlay, driver_opts: {a: 1}, ipam: {driver: default, config: [{subnet: 10.0.0.0/24}]}, attachable: true, internal: true, labels: {l: m}}
  back:
  ext: {external: true}
volumes:
  v: {driver: local, driver_opts: {o: 1}, labels: {a: b}, name: vv}
  w:
  e: {external: true}
secrets:
  s1: {file: ./s1.txt}
  s2: {external: true}
  s3: {name: nm, driver: dr, driver_opts: {a: b}, template_driver: golang, labels: {q: r}}
configs:
  c1: {file: ./c1.txt}
  c2: {external: true, name: cc}
