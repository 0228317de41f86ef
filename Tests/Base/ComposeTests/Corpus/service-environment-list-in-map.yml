services: {a: {image: x, environment: {A: [1]}}}
