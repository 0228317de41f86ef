networks:
  a: {external: true}
  b: {external: true, name: "${V}-x"}
