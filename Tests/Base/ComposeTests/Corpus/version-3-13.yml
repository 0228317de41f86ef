version: "3.13"
services:
  a:
    image: x
    deploy: {replicas: 11}
