services:
  a:
    image: x
    tmpfs: [/run, /tmp]
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
