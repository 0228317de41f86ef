services:
  a:
    image: x
    deploy:
      endpoint_mode: [vip]
