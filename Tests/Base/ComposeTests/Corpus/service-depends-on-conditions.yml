services: {a: {image: x, depends_on: {b: {condition: service_healthy}}}, b: {image: x}}
