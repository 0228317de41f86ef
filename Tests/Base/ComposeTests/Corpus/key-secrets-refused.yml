services:
  a:
    image: x
    secrets: s
