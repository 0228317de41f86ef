services:
  a:
    image: x
    healthcheck: [a]
