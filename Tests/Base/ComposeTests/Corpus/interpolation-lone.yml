services: {a: {image: x, environment: {A: "a $ b"}}}
