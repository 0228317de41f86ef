secrets:
  a:
    file: d
    fooo: 1
