services: {a: {image: x, env_file: broken.env}}
