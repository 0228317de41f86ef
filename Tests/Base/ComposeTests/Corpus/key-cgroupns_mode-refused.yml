services:
  a:
    image: x
    cgroupns_mode: 1
