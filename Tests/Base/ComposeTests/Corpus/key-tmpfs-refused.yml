services:
  a:
    image: x
    tmpfs: 3
