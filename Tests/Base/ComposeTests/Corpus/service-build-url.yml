services: {a: {image: x, build: {context: "http://x", shm_size: 5m}}}
