# Compose/autoscaled.yml with short times.
services:
  web:
    deploy:
      resources:
        reservations: {cpus: "0.05"}
      labels:
        com.swarmd.autoscale.min: "1"
        com.swarmd.autoscale.max: "3"
        com.swarmd.autoscale.interval: 1s
        com.swarmd.autoscale.down-window: 4s
