version: "3.10"
services:
  a:
    image: x
    deploy: {replicas: 8}
