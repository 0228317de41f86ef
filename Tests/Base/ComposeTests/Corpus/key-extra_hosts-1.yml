services:
  a:
    image: x
    extra_hosts: ["somehost:162.242.195.82", "other=::1"]
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
