services:
  a:
    image: x
    credential_spec: {file: spec.json}
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
