services:
  a:
    image: x
    deploy:
      update_config: {paralelism: 1}
