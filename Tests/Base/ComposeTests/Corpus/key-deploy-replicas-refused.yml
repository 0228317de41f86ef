services:
  a:
    image: x
    deploy:
      replicas: [1]
