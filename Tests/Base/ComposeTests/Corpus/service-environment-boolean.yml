services: {a: {image: x, environment: {A: true}}}
