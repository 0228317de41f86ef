services: {a: {image: x, environment: [1]}}
