version: "3.11"
services:
  a:
    image: x
    deploy:
      update_config: {}
