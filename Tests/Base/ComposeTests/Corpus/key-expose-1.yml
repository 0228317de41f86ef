services:
  a:
    image: x
    expose: ["3000", "8000/udp", 9000]
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
