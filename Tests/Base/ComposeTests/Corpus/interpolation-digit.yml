services: {a: {image: x, environment: {A: "$5"}}}
