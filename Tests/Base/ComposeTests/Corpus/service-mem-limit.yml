services: {a: {image: x, mem_limit: 1g}}
