services: {a: {image: x, volumes_from: [b]}}
