services:
  a:
    image: x
    domainname: 3
