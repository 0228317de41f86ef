services: {a: {image: x, command: 3}}
