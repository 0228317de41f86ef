services: {a: {image: x, cap_add: [A, A]}}
