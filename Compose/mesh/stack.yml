# yaml-language-server: $schema=./stack.schema.json
# Three services with an Envoy proxy beside each task. See Sources/Documentation/mesh.md.
#
#   swarmctl stack deploy --wait -c stack.yml mesh
#   swarmctl service exec mesh_web wget -qO- http://api/
#
# Callers must honour http_proxy, as wget does. A call that bypasses the proxy gets no answer.
name: mesh

x-envoy: &envoy ${ENVOY_IMAGE:-envoyproxy/envoy:v1.40.2}

services:
  web:
    image: busybox:latest
    command: [sleep, "2147483647"]
    stop_signal: SIGKILL
    x-swarmd:
      mesh:
        image: *envoy
        routes:
          - {service: api, headers: {x-version: next}, to: api-next}
          - {service: api, path: /broken, status: 503}

  api: &api
    image: busybox:latest
    command: [sh, -c, "echo version $$VERSION >/tmp/index.html; exec httpd -f -p 8080 -h /tmp"]
    environment: {VERSION: "1"}
    # httpd ignores SIGTERM as process 1. It has no request left when the signal comes.
    stop_signal: SIGKILL
    # With two replicas, one serves while the other's proxy is updated.
    deploy: {replicas: 2}
    x-swarmd:
      mesh:
        image: *envoy
        port: 8080
        allow:
          - {from: web, methods: [GET]}

  api-next:
    <<: *api
    environment: {VERSION: "2"}
    deploy: {replicas: 1}
