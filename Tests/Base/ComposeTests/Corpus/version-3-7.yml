version: "3.7"
services:
  a:
    image: x
    deploy: {replicas: 6}
