services: {a: {image: x, logging: {foo: all}}}
