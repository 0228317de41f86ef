services:
  a:
    image: x
    sysctls: {net.core.somaxconn: 1024, net.ipv4.tcp_syncookies: 0}
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
