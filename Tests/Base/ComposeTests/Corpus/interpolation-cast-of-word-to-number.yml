services: {a: {image: x, deploy: {replicas: $V}}}
