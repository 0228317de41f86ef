services: {a: {image: a}}
---
foo: bar
