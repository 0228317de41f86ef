services: {a: {image: x, privileged: 1}}
