networks: [a]
