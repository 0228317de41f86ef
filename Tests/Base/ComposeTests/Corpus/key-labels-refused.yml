services:
  a:
    image: x
    labels: a
