# One Traefik task behind ports 80 and 443, which orders its own certificates. `swarmctl edge enable` runs a redundant
# edge instead, and its --replace takes over from this one.
#
#   swarmctl stack deploy -c Compose/edge/stack.yml --wait edge
#
# A service joins the network `edge` and names its host in labels. See Sources/Documentation/traffic.md.
name: edge

services:
  traefik:
    image: ${EDGE_IMAGE:-traefik:v3.8}
    environment:
      TRAEFIK_GLOBAL_CHECKNEWVERSION: "false"
      TRAEFIK_GLOBAL_SENDANONYMOUSUSAGE: "false"
      TRAEFIK_LOG_LEVEL: INFO
      TRAEFIK_ACCESSLOG: "true"

      TRAEFIK_ENTRYPOINTS_HTTP_ADDRESS: ":80"
      TRAEFIK_ENTRYPOINTS_HTTP_HTTP_REDIRECTIONS_ENTRYPOINT_TO: https
      TRAEFIK_ENTRYPOINTS_HTTPS_ADDRESS: ":443"
      TRAEFIK_ENTRYPOINTS_HTTPS_ASDEFAULT: "true"
      TRAEFIK_ENTRYPOINTS_HTTPS_HTTP_TLS_CERTRESOLVER: acme
      # Busy connections then end with a response while the task drains. Keep this at least 3 s below stop_grace_period.
      TRAEFIK_ENTRYPOINTS_HTTPS_TRANSPORT_KEEPALIVEMAXTIME: 10s
      # For a whole request with its body. Traefik's default is a minute.
      TRAEFIK_ENTRYPOINTS_HTTPS_TRANSPORT_RESPONDINGTIMEOUTS_READTIMEOUT: 1h
      TRAEFIK_ENTRYPOINTS_READY_ADDRESS: ":8082"
      TRAEFIK_PING_MANUALROUTING: "true"

      TRAEFIK_CERTIFICATESRESOLVERS_ACME_ACME_CASERVER: ${ACME_DIRECTORY:-https://acme-v02.api.letsencrypt.org/directory}
      TRAEFIK_CERTIFICATESRESOLVERS_ACME_ACME_STORAGE: /data/acme.json
      TRAEFIK_CERTIFICATESRESOLVERS_ACME_ACME_KEYTYPE: EC256
      TRAEFIK_CERTIFICATESRESOLVERS_ACME_ACME_HTTPCHALLENGE_ENTRYPOINT: http
      # A new task orders certificates at once, but receives the challenge only after it has become ready.
      TRAEFIK_CERTIFICATESRESOLVERS_ACME_ACME_HTTPCHALLENGE_DELAY: 3s

      TRAEFIK_PROVIDERS_SWARM_EXPOSEDBYDEFAULT: "false"
      TRAEFIK_PROVIDERS_SWARM_NETWORK: edge
      # Matches no request. A service without a rule is then reachable only through routes.yml.
      TRAEFIK_PROVIDERS_SWARM_DEFAULTRULE: ClientIP(`0.0.0.0/32`)
      TRAEFIK_PROVIDERS_SWARM_ALLOWEMPTYSERVICES: "true"
      # The services' drain.min must be longer than these two together.
      TRAEFIK_PROVIDERS_SWARM_REFRESHSECONDS: ${EDGE_REFRESH:-2s}
      TRAEFIK_PROVIDERS_PROVIDERSTHROTTLEDURATION: 100ms
      TRAEFIK_PROVIDERS_FILE_FILENAME: /etc/traefik/routes.yml
      TRAEFIK_PROVIDERS_FILE_WATCH: "false"
      TRAEFIK_SERVERSTRANSPORT_FORWARDINGTIMEOUTS_DIALTIMEOUT: 5s
    ports: ["80:80", "443:443"]
    networks: [edge]
    configs:
      - source: routes
        target: /etc/traefik/routes.yml
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro
    tmpfs: [/data]
    read_only: true
    cap_drop: [ALL]
    cap_add: [NET_BIND_SERVICE]
    stop_grace_period: 15s
    deploy:
      labels:
        # The socket can only list and inspect.
        com.swarmd.api.role: viewer
        # The swarm keeps the ACME account and the certificates, and gives them to the next task.
        com.swarmd.persist.file: /data/acme.json
        # The route below comes from these labels, so it answers only when Traefik has read the swarm's services.
        com.swarmd.ready.http: 8082/ping
        com.swarmd.ready.interval: 500ms
        com.swarmd.ready.failures: 10
        traefik.enable: "true"
        traefik.http.routers.edge-ready.entrypoints: ready
        traefik.http.routers.edge-ready.rule: Path(`/ping`)
        traefik.http.routers.edge-ready.service: ping@internal
        traefik.http.services.edge-ready.loadbalancer.server.port: 8082
        traefik.swarm.lbswarm: "true"
      # Only managers can list services.
      placement: {constraints: ["node.role == manager"]}
      update_config: {order: start-first, failure_action: rollback}
      rollback_config: {order: start-first}
      restart_policy: {delay: 1s}

networks:
  edge:
    name: edge

configs:
  routes:
    file: ./routes.yml
