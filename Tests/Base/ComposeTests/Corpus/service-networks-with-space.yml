services: {a: {image: x, networks: {"a b": null}}}
