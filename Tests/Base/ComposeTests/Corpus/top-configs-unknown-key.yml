configs:
  a:
    file: d
    fooo: 1
