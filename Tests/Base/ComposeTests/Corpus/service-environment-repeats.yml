services: {a: {image: x, environment: [A=1, A=1]}}
