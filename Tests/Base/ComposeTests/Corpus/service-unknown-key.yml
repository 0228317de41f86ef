services: {a: {image: x, foo: 1}}
