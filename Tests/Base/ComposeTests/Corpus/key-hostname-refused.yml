services:
  a:
    image: x
    hostname: 3
