global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [rules.yml]

alerting:
  alertmanagers:
    - static_configs: [{targets: ["alertmanager:9093"]}]

scrape_configs:
  - job_name: swarm
    authorization: {credentials_file: /run/secrets/metrics_token}
    # Every node of the swarm at its advertised address. Without a quorum, Prometheus keeps the last list.
    dockerswarm_sd_configs:
      - host: unix:///var/run/docker.sock
        role: nodes
        port: 9323
        refresh_interval: 15s
    relabel_configs:
      - source_labels: [__meta_dockerswarm_node_hostname]
        target_label: node

  # Each task of the services with the label prometheus.io/port, which the edge and the mesh's proxies have too.
  - job_name: tasks
    http_sd_configs:
      - url: http://127.0.0.1:9324/targets
        refresh_interval: 15s
    sample_limit: 50000
    metric_relabel_configs:
      # An application's series must not pass for those of a node in alerts and dashboards.
      - source_labels: [__name__]
        regex: ((swarmd|swarm|engine_daemon|container|node|machine)_.*|service:swarmd_.*)
        target_label: __name__
        replacement: task_$1
