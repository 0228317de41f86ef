x-common: &common
  image: busybox:latest
  command: [httpd, -f, -p, "80", -h, /www]
  stop_signal: SIGKILL
x-deploy: &deploy
  placement: {constraints: [node.hostname==node1]}
  restart_policy: {delay: 100ms}
  update_config: {monitor: 100ms}
services:
  db:
    <<: *common
    environment: ["EDITION=${EDITION}"]
    ports: ["198.18.0.11:8084:80"]
    secrets: [key]
    configs: [motto]
    deploy:
      <<: *deploy
      labels:
        com.swarmd.allow.from: "./*"
        com.swarmd.allow.to: 198.18.0.200:9001
        com.swarmd.api.role: viewer
        com.swarmd.api.scrape-port: "9324"
        com.swarmd.container.identity: "true"
        com.swarmd.container.secret-env: PASSWORD=key
        com.swarmd.drain.timeout: 0s
        com.swarmd.identity.audience: vault
        com.swarmd.placement.priority: "5"
        com.swarmd.primary.hand-over: "true"
        com.swarmd.primary.http: 80/index.html
        com.swarmd.ready.ignore-ports: "81"
        com.swarmd.update.require-listening: "true"
  proxy:
    <<: *common
    command: [httpd, -f, -p, "81", -h, /www]
    deploy:
      restart_policy: {delay: 100ms}
      update_config: {monitor: 100ms}
      labels: {com.swarmd.sidecar.of: db, com.swarmd.sidecar.order: first}
  journal:
    <<: *common
    volumes: ["pages:/data"]
    deploy:
      <<: *deploy
      labels:
        com.swarmd.backup.keep: "10"
        com.swarmd.backup.staging: "false"
        com.swarmd.backup.target: offsite
        com.swarmd.backup.verify-command: grep written /data/page
        com.swarmd.backup.verify-timeout: 1m
        com.swarmd.fence.after: 1h
        com.swarmd.volume.max-age: 24h
        com.swarmd.volume.on-loss: restore
volumes:
  pages:
secrets:
  key: {file: key.txt}
configs:
  motto: {file: motto.txt}
