services: {a: {image: x, volumes: ["vol:/m:"]}}
