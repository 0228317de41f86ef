configs: [a]
