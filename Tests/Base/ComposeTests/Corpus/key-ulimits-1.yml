services:
  a:
    image: x
    ulimits: {nproc: 65535, nofile: {soft: 20000, hard: 40000}}
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
