services: {a: {image: x, env_file: [{path: variables.env}]}}
