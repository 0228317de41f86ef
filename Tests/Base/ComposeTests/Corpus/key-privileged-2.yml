services:
  a:
    image: x
    privileged: false
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
