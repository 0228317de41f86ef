services: {a: {image: x, env_file: nope.env}}
