services:
  a:
    image: x
    labels: {com.example.description: "Accounting webapp", com.example.empty: ""}
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
