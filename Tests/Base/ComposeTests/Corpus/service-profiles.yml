services: {a: {image: x, profiles: [b]}}
