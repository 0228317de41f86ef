services:
  a:
    image: x
    links: a
