services: {a: {image: x, ulimits: {Nofile: 1}}}
