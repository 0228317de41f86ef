services:
  a:
    image: x
    ports: [{target: 80, published: 8080, protocol: tcp, mode: host}]
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
