services: {a: {image: x, environment: [V, V=1, Q, "A=b=c", "=x", "D="]}}
