services: {a: {image: x, gpus: all}}
