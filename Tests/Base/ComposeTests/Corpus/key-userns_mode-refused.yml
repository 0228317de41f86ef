services:
  a:
    image: x
    userns_mode: true
