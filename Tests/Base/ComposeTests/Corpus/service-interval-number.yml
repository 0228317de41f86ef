services: {a: {image: x, healthcheck: {interval: 5}}}
