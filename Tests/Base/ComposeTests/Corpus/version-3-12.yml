version: "3.12"
services:
  a:
    image: x
    deploy: {replicas: 10}
