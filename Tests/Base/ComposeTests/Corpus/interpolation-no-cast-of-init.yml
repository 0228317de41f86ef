services: {a: {image: x, init: "${UNSET:-true}"}}
