services:
  a:
    image: x
    security_opt: a
