services: {a: {image: x, networks: {a: {priority: 1}}}}
