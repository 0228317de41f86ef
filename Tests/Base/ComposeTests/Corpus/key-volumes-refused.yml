services:
  a:
    image: x
    volumes: {a: b}
