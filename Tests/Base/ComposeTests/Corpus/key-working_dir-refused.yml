services:
  a:
    image: x
    working_dir: 3
