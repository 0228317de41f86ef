# Compose/autoscaled.yml with short times, and with a count that a redeployment must not restore.
services:
  web:
    deploy:
      replicas: 1
      resources:
        reservations: {cpus: "0.05"}
      labels:
        com.swarmd.autoscale.min: "1"
        com.swarmd.autoscale.max: "3"
        com.swarmd.autoscale.interval: 1s
        com.swarmd.autoscale.down-window: 4s
