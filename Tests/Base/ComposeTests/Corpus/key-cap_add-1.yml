services:
  a:
    image: x
    cap_add: [NET_ADMIN, SYS_TIME]
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
