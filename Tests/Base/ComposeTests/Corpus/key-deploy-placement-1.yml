version: "3.8"
services:
  a:
    image: x
    deploy:
      placement: {constraints: [node.role==manager, "engine.labels.operatingsystem == ubuntu 22.04"], preferences: [{spread: node.labels.zone}], max_replicas_per_node: 1}
