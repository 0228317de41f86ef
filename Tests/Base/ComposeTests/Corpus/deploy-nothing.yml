services: {a: {image: x, deploy: }}
