services:
  a:
    image: x
    volumes: [{type: volume, source: vol, target: /data, volume: {nocopy: true}}, {type: bind, source: ./static, target: /opt, read_only: true}]
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
