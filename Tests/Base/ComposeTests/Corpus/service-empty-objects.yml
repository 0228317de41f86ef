services: {a: {image: x, tmpfs: /a, build: ., healthcheck: {}, deploy: {resources: {}}, credential_spec: {}, logging: {}}}
