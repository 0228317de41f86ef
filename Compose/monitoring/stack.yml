# yaml-language-server: $schema=./stack.schema.json
# Prometheus, Alertmanager and Grafana for a swarm. Start swarmd on every node with --metrics-addr 0.0.0.0:9323, then:
#
#   GRAFANA_PASSWORD=... ALERT_URL=https://example.com/hook swarmctl stack deploy -c stack.yml --wait monitoring
#
# Prometheus asks the swarm for its nodes, so nodes come and go without a change to any file. By default, Prometheus and
# Grafana are published only on the nodes' loopback. See Sources/Documentation/monitoring.md.
name: monitoring

services:
  prometheus:
    image: prom/prometheus:v3.16.0
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=${PROMETHEUS_RETENTION:-15d}
    ports: ["${PROMETHEUS_PORT:-9090}:9090"]
    networks: [monitoring]
    secrets: [metrics_token]
    configs:
      - source: prometheus
        target: /etc/prometheus/prometheus.yml
      - source: rules
        target: /etc/prometheus/rules.yml
    volumes:
      - metrics:/prometheus
      - /var/run/docker.sock:/var/run/docker.sock:ro
    depends_on: [alertmanager]
    deploy:
      labels:
        # The socket can only list and inspect.
        com.swarmd.api.role: viewer
        # swarmd serves the metrics of other services' tasks here.
        com.swarmd.api.scrape-port: 9324
        com.swarmd.publish.address: "${PROMETHEUS_ADDRESS:-127.0.0.1}"
        com.swarmd.volume.single-writer: "true"
        # If its node is lost, new alerts matter more than old samples.
        com.swarmd.volume.on-loss: start-empty
      # Only managers know all nodes.
      placement: {constraints: ["node.role == manager"]}

  alertmanager:
    image: prom/alertmanager:v0.35.0
    command:
      - --config.file=/etc/alertmanager/alertmanager.yml
      - --storage.path=/alertmanager
      - --cluster.listen-address=
    networks: [monitoring]
    configs:
      - source: alertmanager
        target: /etc/alertmanager/alertmanager.yml
    volumes: ["alerts:/alertmanager"]
    deploy:
      labels:
        com.swarmd.volume.on-loss: start-empty
      placement: {constraints: ["node.role == manager"]}

  grafana:
    # A new major version converts the volume's data, with no way back.
    image: grafana/grafana:13.3.2
    environment:
      GF_SECURITY_ADMIN_PASSWORD__FILE: /run/secrets/grafana_password
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/cluster.json
      # A failed update of the bundled plugin for Prometheus would leave the dashboards without data.
      GF_PLUGINS_PREINSTALL_AUTO_UPDATE: "false"
    ports: ["${GRAFANA_PORT:-3000}:3000"]
    networks: [monitoring]
    secrets: [grafana_password]
    configs:
      - source: grafana_datasources
        target: /etc/grafana/provisioning/datasources/swarm.yml
      - source: grafana_dashboards
        target: /etc/grafana/provisioning/dashboards/swarm.yml
      - source: cluster_dashboard
        target: /etc/grafana/dashboards/cluster.json
      - source: services_dashboard
        target: /etc/grafana/dashboards/services.json
      - source: requests_dashboard
        target: /etc/grafana/dashboards/requests.json
    volumes: ["grafana:/var/lib/grafana"]
    deploy:
      labels:
        com.swarmd.publish.address: "${GRAFANA_ADDRESS:-127.0.0.1}"
        com.swarmd.volume.single-writer: "true"

networks:
  monitoring:

volumes:
  metrics:
  alerts:
  grafana:

secrets:
  grafana_password:
    content: "${GRAFANA_PASSWORD:?choose a password for Grafana, and set it in .env}"
  # For nodes with --metrics-require-token: swarmctl token create --role viewer prometheus
  metrics_token:
    content: "${METRICS_TOKEN:-none}"

configs:
  prometheus:
    file: ./prometheus.yml
  rules:
    file: ./rules.yml
  cluster_dashboard:
    file: ./dashboards/cluster.json
  services_dashboard:
    file: ./dashboards/services.json
  requests_dashboard:
    file: ./dashboards/requests.json
  alertmanager:
    content: |
      route: {receiver: team, group_by: [alertname], group_wait: "${ALERT_WAIT:-10s}"}
      receivers:
        - name: team
          webhook_configs: [{url: "${ALERT_URL:-http://127.0.0.1:9}"}]
  grafana_datasources:
    content: |
      apiVersion: 1
      datasources:
        - name: Prometheus
          uid: prometheus
          type: prometheus
          access: proxy
          url: http://prometheus:9090
          isDefault: true
          jsonData: {timeInterval: 15s}
  grafana_dashboards:
    content: |
      apiVersion: 1
      providers:
        - name: swarm
          folder: Swarm
          type: file
          options: {path: /etc/grafana/dashboards}
