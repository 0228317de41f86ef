x-common: &common
  image: busybox:latest
  command: [sleep, "1000000"]
  stop_signal: SIGKILL
x-deploy: &deploy
  placement: {constraints: [node.hostname==node1]}
  restart_policy: {delay: 100ms}
  update_config: {monitor: 100ms}
services:
  # Its short name could be that of the service web in a stack blog.
  blog_web:
    <<: *common
    deploy:
      <<: *deploy
      labels: {com.swarmd.container.identity: "true"}
  vpn:
    <<: *common
    command: [httpd, -f, -p, "80", -h, /www]
    deploy:
      <<: *deploy
      labels: {com.swarmd.container.identity: "true", com.swarmd.identity.short-name: "false"}
  client:
    <<: *common
    network_mode: service:vpn
    deploy:
      restart_policy: {delay: 100ms}
      update_config: {monitor: 100ms}
  fallback:
    <<: *common
    platform: linux/amd64
    deploy:
      replicas: 0
      labels: {com.swarmd.failover: east}
  listed:
    <<: *common
    deploy:
      replicas: 0
      labels: {com.swarmd.allow.to: "peers:80"}
