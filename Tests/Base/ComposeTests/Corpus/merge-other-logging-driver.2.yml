services:
  a:
    logging: {driver: other}
    healthcheck: {disable: true}
    ports: [{target: 1, published: 80}, {target: 9, published: 90, mode: host}]
    command: []
    networks: {n1: {ipv4_address: 2.2.2.2}}
