services: {a: {image: x, ports: [{target: 80, host_ip: 127.0.0.1}]}}
