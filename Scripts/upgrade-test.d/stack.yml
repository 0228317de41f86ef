services:
  site:
    image: busybox:latest
    command: [httpd, -f, -p, "80", -h, /www]
    ports: ["8081:80"]
    stop_grace_period: 1s
    configs:
      - { source: page, target: /www/index.html }
configs:
  page:
    content: "release ${RELEASE}"
