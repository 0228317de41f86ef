services:
  a:
    image: x
    entrypoint: {a: b}
