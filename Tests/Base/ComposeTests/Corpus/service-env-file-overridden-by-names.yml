services: {a: {image: x, env_file: [more.env, ./variables.env], environment: [A, HOME, "E"]}}
