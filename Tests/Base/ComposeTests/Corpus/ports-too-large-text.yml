services: {a: {image: x, ports: ["99999:80"]}}
