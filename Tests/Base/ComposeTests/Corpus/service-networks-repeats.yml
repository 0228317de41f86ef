services: {a: {image: x, networks: [a, a]}}
