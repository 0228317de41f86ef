services: {a: {image: }}
