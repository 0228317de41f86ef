services: {a: {image: x}}
