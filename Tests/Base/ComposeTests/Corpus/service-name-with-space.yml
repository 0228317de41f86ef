services: {"a b": {image: x}}
