services: {a: {environment: {A: 2, B: 2}, deploy: {replicas: 2}}}
