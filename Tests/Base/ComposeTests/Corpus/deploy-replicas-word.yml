services: {a: {image: x, deploy: {replicas: x}}}
