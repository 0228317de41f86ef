services: {a: {image: x, ports: [{target: 80, published: "8080"}]}}
