services: {a: {image: x, volumes: [3]}}
