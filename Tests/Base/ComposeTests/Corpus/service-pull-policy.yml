services: {a: {image: x, pull_policy: always}}
