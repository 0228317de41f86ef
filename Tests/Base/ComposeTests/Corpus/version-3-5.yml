version: "3.5"
services:
  a:
    image: x
    deploy: {replicas: 4}
