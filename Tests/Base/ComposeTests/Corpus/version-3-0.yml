version: "3.0"
services:
  a:
    image: x
    deploy: {replicas: 0}
