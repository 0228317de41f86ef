services:
  a:
    image: x
    isolation: {}
