services:
  a:
    image: x
    user: "1000:1000"
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
