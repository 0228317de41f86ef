services: {a: {image: x, command: ["${V", b]}}
