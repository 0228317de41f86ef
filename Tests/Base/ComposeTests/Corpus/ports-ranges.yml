services: {a: {image: x, ports: ["8000-8002:80", "8000-8002:80-82/udp", "100-100:5/sctp"]}}
