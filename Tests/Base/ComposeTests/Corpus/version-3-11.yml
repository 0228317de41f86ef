version: "3.11"
services:
  a:
    image: x
    deploy: {replicas: 9}
