services: {a: {image: x, ports: [{target: "80"}]}}
