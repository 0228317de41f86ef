services:
  a:
    image: x
    tty: no
