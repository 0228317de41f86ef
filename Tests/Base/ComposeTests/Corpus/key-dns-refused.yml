services:
  a:
    image: x
    dns: {a: b}
