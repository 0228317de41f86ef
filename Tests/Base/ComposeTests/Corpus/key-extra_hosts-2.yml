services:
  a:
    image: x
    extra_hosts: {a: 1.2.3.4}
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
