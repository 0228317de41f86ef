version: "3.1"
services:
  a:
    image: x
    deploy: {replicas: 1}
