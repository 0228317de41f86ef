services: {a: {image: x, ports: ["x:80:80"]}}
