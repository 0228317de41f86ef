services:
  a:
    image: x
    network_mode: [host]
