services: {a: {image: x, tty: "$N"}}
