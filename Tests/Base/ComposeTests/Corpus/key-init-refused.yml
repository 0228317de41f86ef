services:
  a:
    image: x
    init: "true"
