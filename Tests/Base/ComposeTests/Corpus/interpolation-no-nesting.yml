services: {a: {image: x, environment: {A: "${UNSET:-${V}}"}}}
