services: {a: {image: x, environment: {A: "${V:+yes}"}}}
