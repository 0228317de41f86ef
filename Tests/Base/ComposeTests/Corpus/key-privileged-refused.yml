services:
  a:
    image: x
    privileged: "yes"
