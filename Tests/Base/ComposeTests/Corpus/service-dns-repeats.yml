services: {a: {image: x, dns: [1.1.1.1, 1.1.1.1]}}
