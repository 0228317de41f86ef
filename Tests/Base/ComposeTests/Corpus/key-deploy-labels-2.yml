version: "3.11"
services:
  a:
    image: x
    deploy:
      labels: [a=b]
