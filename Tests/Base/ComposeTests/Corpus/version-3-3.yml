version: "3.3"
services:
  a:
    image: x
    deploy: {replicas: 3}
