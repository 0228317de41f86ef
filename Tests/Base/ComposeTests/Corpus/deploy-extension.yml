services: {a: {image: x, deploy: {x-a: 1}}}
