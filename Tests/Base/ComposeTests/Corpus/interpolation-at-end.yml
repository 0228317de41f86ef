services: {a: {image: x, command: ["$A$", b]}}
