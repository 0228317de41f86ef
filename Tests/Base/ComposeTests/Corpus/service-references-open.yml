services: {a: {image: x, configs: [{source: a, foo: 1}]}}
configs: {a: {file: x}}
