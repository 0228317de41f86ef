services:
  a:
    image: x
    environment: a
