services:
  a:
    image: x
    mac_address: 1
