services:
  a:
    image: x
    pid: 3
