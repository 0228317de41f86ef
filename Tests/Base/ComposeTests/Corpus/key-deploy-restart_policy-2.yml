version: "3.11"
services:
  a:
    image: x
    deploy:
      restart_policy: {condition: any}
