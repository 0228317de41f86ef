services: [a
