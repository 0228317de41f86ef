services:
  a:
    image: x
    volumes: ["vol:/var/lib/mysql", "/opt/data:/data:ro", "./cache:/tmp/cache"]
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
