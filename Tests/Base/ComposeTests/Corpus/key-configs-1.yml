services:
  a:
    image: x
    configs: [c, {source: c, target: /etc/c, uid: "103", gid: "103", mode: 0440}]
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
