services:
  a:
    image: x
    ipc: 1
