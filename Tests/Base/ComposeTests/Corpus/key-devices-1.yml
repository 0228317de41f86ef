services:
  a:
    image: x
    devices: ["/dev/ttyUSB0:/dev/ttyUSB0"]
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
