services:
  a:
    image: x
    stdin_open: []
