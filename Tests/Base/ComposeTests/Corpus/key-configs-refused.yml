services:
  a:
    image: x
    configs: c
