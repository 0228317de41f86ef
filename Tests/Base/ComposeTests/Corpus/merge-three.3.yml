services: {a: {environment: {B: 3}, deploy: {replicas: 3}}, c: {image: z}}
secrets: {s: {file: x}}
