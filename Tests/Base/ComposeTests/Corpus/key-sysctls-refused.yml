services:
  a:
    image: x
    sysctls: 1
