services: {a: 3}
