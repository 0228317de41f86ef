networks:
  a:
    driver: d
    fooo: 1
