version: "3.8"
services:
  a:
    image: x
    deploy:
      mode: global
