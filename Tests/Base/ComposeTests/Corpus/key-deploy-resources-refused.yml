services:
  a:
    image: x
    deploy:
      resources: {limits: {cpu: "1"}}
