services: {a: {image: x, deploy: {resources: {limits: {pids: $N}}}}}
