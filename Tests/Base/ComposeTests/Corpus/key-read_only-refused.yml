services:
  a:
    image: x
    read_only: 1
