services: {a: {image: x, volumes: [""]}}
