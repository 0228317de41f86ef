services: {a: {image: 3}}
