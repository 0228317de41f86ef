x-idle: &idle
  image: busybox:latest
  command: [sleep, "3600"]
  stop_signal: SIGKILL
  deploy: {placement: {constraints: [node.hostname == node1]}}
x-server: &server
  <<: *idle
  command: [sh, -c, "cp /etc/hostname /www/name; echo $$WORD >/www/index.html; exec httpd -f -p 8080 -h /www"]

services:
  web:
    <<: *idle
    x-swarmd:
      mesh:
        tracing: {address: "http://198.18.0.200:4318", share: 0%}
        calls: [bank/ledger]
        routes:
          - {service: api, headers: {X-Odd: '%REQ(a)% "}], \ {{.x}} é'}, status: 418}
          - {service: api, headers: {x-do: split}, to: {api: 1, my_echo: 1, own: 0}}
          - {service: api, path: /copied, mirror: my_echo}
          - {service: api, path: /late, delay: 300ms, status: {code: 503, share: 100%}}
  api:
    <<: *server
    environment: {WORD: confidential, VERSION: "${VERSION:-1}"}
    # It takes another service's name, without having its identity.
    networks: {default: {aliases: [bank_ledger]}}
    deploy:
      replicas: 2
      placement: {constraints: [node.hostname == node2]}
      update_config: {order: start-first, parallelism: 0, monitor: 100ms}
    x-swarmd:
      mesh:
        port: 8080
        tracing: {address: "198.18.0.200", share: 0%}
        allow: [web, {from: guest/*, paths: ["${GUEST_PATH:-/name}"], methods: [get]}]
  # echo.py serves its port.
  my_echo:
    <<: *idle
    x-swarmd: {mesh: {port: 8080}}
  own:
    <<: *idle
    x-swarmd: {ready: {tcp: 443}, mesh: {port: 8080, config: own.yml}}
  plain:
    <<: *server
    environment: {WORD: postcard}
    deploy: {placement: {constraints: [node.hostname == node2]}}
  rider:
    <<: *idle
    deploy: {}
    network_mode: service:plain
    depends_on: {plain: {condition: service_healthy}}
