services:
  a:
    image: x
    deploy:
      mode: 3
