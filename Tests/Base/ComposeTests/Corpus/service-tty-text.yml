services: {a: {image: x, tty: "yes"}}
