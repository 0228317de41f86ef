services:
  a:
    image: x
    stop_signal: SIGUSR1
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
