services:
  a:
    image: x
    ulimits: 5
