# Adds the central logs to Grafana's Explore page. Deploy the `logs` template first, and create a token in its folder:
#
#   sh team.sh add grafana --all
#   LOGS_TOKEN=... swarmctl stack deploy -c stack.yml -c logs.yml --wait monitoring
#
# Everyone who can sign in to Grafana reads what this token reads.
services:
  grafana:
    environment:
      # Grafana downloads the plugin before it starts.
      GF_PLUGINS_PREINSTALL_SYNC: victoriametrics-logs-datasource
    networks: [monitoring, logs]
    secrets:
      - source: logs_datasource
        target: /etc/grafana/provisioning/datasources/logs.yml

networks:
  logs:
    external: true
    name: logs_readers

secrets:
  logs_datasource:
    content: |
      apiVersion: 1
      datasources:
        - name: Logs
          uid: logs
          type: victoriametrics-logs-datasource
          access: proxy
          url: http://logs_auth:8427
          jsonData: {httpMethod: GET, httpHeaderName1: Authorization}
          secureJsonData: {httpHeaderValue1: "Bearer ${LOGS_TOKEN:?create one with team.sh of the logs template}"}
