services:
  a:
    image: x
    mac_address: "02:42:ac:11:65:43"
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
