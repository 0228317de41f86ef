services:
  a:
    image: x
    dns: 8.8.8.8
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
