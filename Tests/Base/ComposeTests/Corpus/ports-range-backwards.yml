services: {a: {image: x, ports: ["82-80:82-80"]}}
