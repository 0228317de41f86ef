# yaml-language-server: $schema=./stack.schema.json
# An application that is built from this folder and served over HTTPS.
name: hello

services:
  web:
    build: .
    networks: [edge]
    deploy:
      replicas: 2
      update_config: {order: start-first, parallelism: 0, failure_action: rollback}
      labels:
        traefik.enable: "true"
        traefik.http.routers.hello.rule: Host(`${DOMAIN:?set it to a host name that leads to the swarm}`)
        traefik.http.services.hello.loadbalancer.server.port: 8080
        com.swarmd.ready.tcp: 8080

networks:
  # `swarmctl edge enable` creates it.
  edge: {external: true}
