version: "3.2"
services:
  a:
    image: x
    deploy: {replicas: 2}
