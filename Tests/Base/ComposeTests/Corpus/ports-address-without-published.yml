services: {a: {image: x, ports: ["1.2.3.4:80"]}}
