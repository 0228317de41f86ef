services: {a: {image: x, group_add: [a]}}
