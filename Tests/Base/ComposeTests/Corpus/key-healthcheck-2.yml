services:
  a:
    image: x
    healthcheck: {disable: true}
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
