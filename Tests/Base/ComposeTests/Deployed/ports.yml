services:
  a: {image: x, ports: ["90:9", "80:8", "10-12:10-12", "7", {target: 5, published: 6, mode: host, protocol: udp}, {target: 1}], deploy: {endpoint_mode: vip}}
