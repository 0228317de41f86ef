services:
  a:
    image: x
    deploy:
      placement: {constraint: [a]}
