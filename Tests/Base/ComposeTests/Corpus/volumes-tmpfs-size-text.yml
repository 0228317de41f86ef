services: {a: {image: x, volumes: [{type: tmpfs, target: /x, tmpfs: {size: 10m}}]}}
