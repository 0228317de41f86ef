services: {a: {image: x, command: }}
