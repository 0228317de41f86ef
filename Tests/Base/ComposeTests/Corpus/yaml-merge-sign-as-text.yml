services: {a: {image: x, environment: {P: "<<"}}}
