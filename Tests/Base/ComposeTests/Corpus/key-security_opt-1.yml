services:
  a:
    image: x
    security_opt: ["label:user:USER"]
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
