services:
  a:
    image: x
    extra_hosts: a
