services:
  a:
    image: x
    environment: {RACK_ENV: development, SHOW: "true", SECRET: }
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
