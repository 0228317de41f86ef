# Runs the monitoring stack with this machine's Prometheus and Alertmanager, as the user that their images have.
x-debian: &debian
  image: busybox:latest
  user: "65534"
  stop_grace_period: 1s

services:
  prometheus:
    <<: *debian
    entrypoint: [/usr/bin/prometheus]
    volumes: ["/usr:/usr:ro", "/lib:/lib:ro", "${LOADER_DIRECTORY}:/lib64:ro", {type: tmpfs, target: /prometheus}]
  alertmanager:
    <<: *debian
    entrypoint: [/usr/bin/prometheus-alertmanager]
    volumes: ["/usr:/usr:ro", "/lib:/lib:ro", "${LOADER_DIRECTORY}:/lib64:ro", {type: tmpfs, target: /alertmanager}]
  grafana:
    image: busybox:latest
    deploy: {replicas: 0}

configs:
  prometheus:
    file: ${PROMETHEUS_CONFIG}
