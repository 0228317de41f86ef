services:
  a:
    image: x
    logging: {driver: syslog, options: {syslog-address: "tcp://192.168.0.42:123"}}
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
