services:
  a:
    image: x
    deploy:
      rollback_config: {delay: 5}
