version: "3.12"
services:
  a:
    image: x
    deploy:
      resources: {limits: {cpus: "0.50", memory: 50M, pids: 100}, reservations: {cpus: "0.25", memory: 20M}}
