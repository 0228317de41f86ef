services: {a: {image: x, environment: 3}}
