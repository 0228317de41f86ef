services:
  a:
    image: x
    ports: ["3000", "3000-3005", "8001:8001", "9090-9091:8080-8081", "6060:6060/udp", "12400-12500:1240"]
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
