services: {a: {image: x, ports: [[1]]}}
