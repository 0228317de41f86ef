services:
  a:
    image: x
    command: true
