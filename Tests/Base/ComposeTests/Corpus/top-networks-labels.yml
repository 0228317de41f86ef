networks:
  a:
    driver: d
    labels: [a, "b=c"]
    name: my-networks
