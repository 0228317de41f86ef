services: {a: {image: x, ports: ["80-82:80-81"]}}
