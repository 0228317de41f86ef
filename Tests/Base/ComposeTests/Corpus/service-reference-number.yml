services: {a: {image: x, secrets: [{source: 1}]}}
