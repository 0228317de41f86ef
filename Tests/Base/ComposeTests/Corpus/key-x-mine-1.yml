services:
  a:
    image: x
    x-mine: {a: [1, {b: c}]}
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
