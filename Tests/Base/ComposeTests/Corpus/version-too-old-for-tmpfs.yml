version: "3.3"
services: {a: {image: x, volumes: [{type: tmpfs, target: /x, tmpfs: {size: 1}}]}}
