volumes:
  a:
    driver: d
    fooo: 1
