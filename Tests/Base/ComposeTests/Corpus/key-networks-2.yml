services:
  a:
    image: x
    networks: {n: {aliases: [alias1, alias3]}}
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
