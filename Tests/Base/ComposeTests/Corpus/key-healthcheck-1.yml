services:
  a:
    image: x
    healthcheck: {test: ["CMD", curl, -f, "http://localhost"], interval: 1m30s, timeout: 10s, retries: 3, start_period: 40s}
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
