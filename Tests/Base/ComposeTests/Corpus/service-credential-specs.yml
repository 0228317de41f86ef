services: {a: {image: x, credential_spec: {config: c}}, b: {image: x, credential_spec: {registry: c}}}
