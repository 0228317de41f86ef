services:
  a:
    image: x
    dns_search: [dc1.example.com, dc2.example.com]
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
