services:
  a:
    image: x
    user: 1000
