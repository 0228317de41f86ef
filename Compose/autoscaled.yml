# A web server that grows from 2 to 10 replicas under load, and shrinks a minute after the load has ended.
#
#   swarmctl stack deploy -c Compose/autoscaled.yml --wait scaled
#   while curl -s http://127.0.0.1:8084/cgi-bin/work; do :; done
#   swarmctl explain scaled_web
services:
  web:
    image: busybox:latest
    command:
      - sh
      - -c
      - |
        mkdir -p /www/cgi-bin && cd /www/cgi-bin
        printf '#!/bin/sh\necho; head -c 20m /dev/zero | sha256sum >/dev/null; hostname\n' >work
        printf '#!/bin/sh\nsleep "$$QUERY_STRING"; echo; hostname\n' >wait
        chmod +x work wait
        exec httpd -f -p 80 -h /www
    init: true
    ports: ["8084:80"]
    # A removed task finishes its requests for up to this long.
    stop_grace_period: 60s
    deploy:
      resources:
        reservations: {cpus: "0.1"}
      labels:
        com.swarmd.autoscale.min: "2"
        com.swarmd.autoscale.max: "10"
        com.swarmd.autoscale.cpu: 70%
        com.swarmd.autoscale.connections: "50"
        com.swarmd.autoscale.down-window: 1m
        com.swarmd.ready.tcp: "80"
