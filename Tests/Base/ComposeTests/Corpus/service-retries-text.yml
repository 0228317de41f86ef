services: {a: {image: x, healthcheck: {retries: "3"}}}
