services:
  a:
    image: x
    sysctls: [net.core.somaxconn=1024]
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
