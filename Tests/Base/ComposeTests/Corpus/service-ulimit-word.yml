services: {a: {image: x, ulimits: {nofile: x}}}
