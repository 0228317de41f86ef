services:
  a:
    image: x
    command: echo "$$HOME" 'a b'
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
