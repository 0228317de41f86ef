services: {a: {image: x, ports: [{target: 80, name: web}]}}
