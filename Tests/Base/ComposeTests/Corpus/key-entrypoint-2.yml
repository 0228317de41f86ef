services:
  a:
    image: x
    entrypoint: ["php", "-d", "memory_limit=-1"]
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
