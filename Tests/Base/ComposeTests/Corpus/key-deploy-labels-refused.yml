services:
  a:
    image: x
    deploy:
      labels: 3
