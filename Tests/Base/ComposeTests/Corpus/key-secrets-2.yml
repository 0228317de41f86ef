services:
  a:
    image: x
    secrets: [{source: s, target: redis_secret, uid: "103", gid: "103", mode: 288}]
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
