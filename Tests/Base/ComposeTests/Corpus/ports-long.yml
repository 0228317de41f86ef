services: {a: {image: x, ports: [{target: 80, published: 0, protocol: ""}, {published: 8}, {target: 5, published: 6, mode: host, protocol: udp}, {target: 7, mode: foo}]}}
