services:
  a:
    image: x
    restart: true
