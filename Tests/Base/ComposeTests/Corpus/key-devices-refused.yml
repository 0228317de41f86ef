services:
  a:
    image: x
    devices: 3
