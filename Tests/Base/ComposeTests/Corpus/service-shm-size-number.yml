services: {a: {image: x, shm_size: 64}}
