services:
  a:
    image: x
    deploy:
      restart_policy: {condition: 3}
