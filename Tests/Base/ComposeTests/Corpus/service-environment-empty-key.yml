services: {a: {image: x, environment: {"": x}}}
