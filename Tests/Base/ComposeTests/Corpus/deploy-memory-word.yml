services: {a: {image: x, deploy: {resources: {limits: {memory: foo}}}}}
