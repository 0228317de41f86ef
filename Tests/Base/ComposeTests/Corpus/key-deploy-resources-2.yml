version: "3.12"
services:
  a:
    image: x
    deploy:
      resources: {reservations: {generic_resources: [{discrete_resource_spec: {kind: gpu, value: 2}}, {discrete_resource_spec: {kind: ssd, value: 1}}]}}
