services: {a: {}}
