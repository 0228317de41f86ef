services:
  a:
    image: x
    ports: 80
