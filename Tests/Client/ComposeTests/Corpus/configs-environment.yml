configs: {a: {environment: Y}}
