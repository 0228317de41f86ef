networks: {a: {driver: 3}}
