services: {a: {image: x, labels: {b: false}}}
