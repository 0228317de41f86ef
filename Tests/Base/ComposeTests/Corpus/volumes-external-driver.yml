volumes: {a: {external: true, driver: x}}
