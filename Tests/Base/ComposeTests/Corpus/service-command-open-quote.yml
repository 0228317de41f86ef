services: {a: {image: x, command: "a 'b"}}
