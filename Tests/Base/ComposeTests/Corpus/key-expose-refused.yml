services:
  a:
    image: x
    expose: 80
