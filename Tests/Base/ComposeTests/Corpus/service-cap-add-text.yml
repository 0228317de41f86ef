services: {a: {image: x, cap_add: X}}
