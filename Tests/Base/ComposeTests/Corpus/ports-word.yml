services: {a: {image: x, ports: ["foo"]}}
