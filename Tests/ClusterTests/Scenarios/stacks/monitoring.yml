# Stand-ins from busybox, which check that their files are there. observe.d/40-metrics.sh runs the real programs.
services:
  prometheus:
    image: busybox:latest
    command:
      - sh
      - -c
      - |
        trap 'exit 0' TERM
        test -s /etc/prometheus/prometheus.yml && test -s /etc/prometheus/rules.yml && test -S /var/run/docker.sock || exit 1
        httpd -p 9090
        while :; do sleep 1; done
  alertmanager:
    image: busybox:latest
    command: ["sh", "-c", "trap 'exit 0' TERM; grep receiver /etc/alertmanager/alertmanager.yml; while :; do sleep 1; done"]
  grafana:
    image: busybox:latest
    command:
      - sh
      - -c
      - |
        trap 'exit 0' TERM
        test -s "$$GF_SECURITY_ADMIN_PASSWORD__FILE" && test -s "$$GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH" || exit 1
        echo "files $$(find /etc/grafana -type f | wc -l)"
        httpd -p 3000
        while :; do sleep 1; done
