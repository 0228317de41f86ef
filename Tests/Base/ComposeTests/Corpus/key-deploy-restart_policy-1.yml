version: "3.8"
services:
  a:
    image: x
    deploy:
      restart_policy: {condition: on-failure, delay: 5s, max_attempts: 3, window: 120s}
