services:
  a:
    image: x
    entrypoint: /code/entrypoint.sh
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
