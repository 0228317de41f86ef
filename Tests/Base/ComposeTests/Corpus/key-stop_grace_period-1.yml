services:
  a:
    image: x
    stop_grace_period: 1m30s
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
