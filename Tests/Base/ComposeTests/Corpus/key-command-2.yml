services:
  a:
    image: x
    command: [sh, -c, "echo a; echo b"]
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
