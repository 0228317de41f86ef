services:
  a:
    image: x
    cap_add: NET_ADMIN
