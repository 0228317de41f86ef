services:
  a:
    image: x
    container_name: [a]
