services: {a: {image: x, volumes: [{type: volume, foo: x}]}}
