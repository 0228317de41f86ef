services:
  a:
    image: x
    networks: n
