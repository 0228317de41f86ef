name: foo
services: {a: {image: x}}
