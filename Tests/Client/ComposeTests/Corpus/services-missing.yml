networks: {a: }
