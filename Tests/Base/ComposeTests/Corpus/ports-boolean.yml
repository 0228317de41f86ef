services: {a: {image: x, ports: [true]}}
