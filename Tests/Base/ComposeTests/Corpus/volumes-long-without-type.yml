services: {a: {image: x, volumes: [{source: x, target: /x}]}}
