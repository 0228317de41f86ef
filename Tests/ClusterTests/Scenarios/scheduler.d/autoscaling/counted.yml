# A count that resets the autoscaler's.
services:
  web:
    deploy: {replicas: 2}
