services: {a: {image: x, deploy: {resources: {limits: {cpus: 0.5}}}}}
