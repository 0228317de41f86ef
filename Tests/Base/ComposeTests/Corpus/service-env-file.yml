services: {a: {image: x, env_file: variables.env, environment: {B: y}}}
