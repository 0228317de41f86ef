services:
  a:
    image: x
    build: 3
