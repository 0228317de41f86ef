services: {a: {image: x, ulimits: {a: 1.5}}}
