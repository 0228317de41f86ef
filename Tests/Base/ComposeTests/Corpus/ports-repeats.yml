services: {a: {image: x, ports: ["80", "80"]}}
