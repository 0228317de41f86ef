services:
  # It has the short name of an allowed caller.
  web:
    image: busybox:latest
    command: [sleep, "3600"]
    stop_signal: SIGKILL
    deploy: {placement: {constraints: [node.hostname == node1]}}
    x-swarmd: {mesh: {calls: [shop/api, shop/my_echo]}}
networks:
  default: {name: shop_default, external: true}
