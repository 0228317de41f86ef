services: {a: {image: x, env_file: more.env, environment: {E2: , HOME: "", V: "", N: , Z: ""}}}
