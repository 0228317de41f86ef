version: "3.9"
services:
  a:
    image: x
    deploy: {replicas: 7}
