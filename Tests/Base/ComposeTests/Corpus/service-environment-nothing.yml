services: {a: {image: x, environment: }}
