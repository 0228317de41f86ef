services:
  prometheus:
    image: prom/prometheus
    container_name: prometheus
    restart: unless-stopped
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
    ports:
      - 8006:9090
    volumes:
      - ./prometheus/:/etc/prometheus/
      - ./provisioning/targets:/etc/prometheus/targets:ro
      - ./prometheus-data:/prometheus
