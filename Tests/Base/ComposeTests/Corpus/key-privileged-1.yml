services:
  a:
    image: x
    privileged: true
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
