services:
  a:
    image: x
    shm_size: true
