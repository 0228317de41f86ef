services: {a: {image: x, ulimits: {nofile: {soft: 1}}}}
