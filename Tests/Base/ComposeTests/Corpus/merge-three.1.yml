services: {a: {image: x, environment: {A: 1}}, b: {image: y}}
