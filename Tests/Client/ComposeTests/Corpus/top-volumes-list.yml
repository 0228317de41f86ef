volumes: [a]
