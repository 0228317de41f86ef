services:
  vpn:
    image: wg-quick:test
    command: [sh, -c, "wg-quick up wg0 && touch /up && exec sleep 3600"]
    stop_signal: SIGKILL
    cap_add: [NET_ADMIN]
    x-swarmd: {container: {devices: [/dev/net/tun]}}
    sysctls: {net.ipv4.conf.all.src_valid_mark: 1}
    configs: [{source: wg0, target: /etc/wireguard/wg0.conf, mode: 0400}]
    healthcheck: {test: [CMD, cat, /up], interval: 1m, start_period: 1m, start_interval: 200ms}
    ports: ["8090:80", {published: 8091, target: 80, mode: host}, "8092:53/udp"]
    networks: [default]
    deploy: {placement: {constraints: [node.hostname == node1]}}
  app:
    image: busybox:latest
    command: [httpd, -f, -h, /www]
    stop_signal: SIGKILL
    network_mode: service:vpn
configs:
  wg0:
    content: |
      [Interface]
      PrivateKey = ${CLIENT_KEY}
      Address = 10.99.0.2/24
      DNS = 10.99.0.1
      [Peer]
      PublicKey = ${SERVER_KEY}
      Endpoint = 198.18.0.200:51820
      AllowedIPs = 0.0.0.0/0
