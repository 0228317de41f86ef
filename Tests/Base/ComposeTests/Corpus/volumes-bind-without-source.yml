services: {a: {image: x, volumes: [{type: bind, target: /x}]}}
