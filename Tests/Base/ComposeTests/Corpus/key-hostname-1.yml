services:
  a:
    image: x
    hostname: "{{.Node.Hostname}}-{{.Task.Slot}}"
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
