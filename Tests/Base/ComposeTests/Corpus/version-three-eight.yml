version: "3.8"
services:
  a:
    image: x
    init: true
    deploy: {placement: {max_replicas_per_node: 1}, rollback_config: {order: stop-first}}
    configs: [c]
secrets: {s: {driver: x, template_driver: golang, name: n}}
configs: {c: {file: z, name: n}}
