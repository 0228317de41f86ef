services: {a: }
