version: "3.6"
services:
  a:
    image: x
    deploy: {replicas: 5}
