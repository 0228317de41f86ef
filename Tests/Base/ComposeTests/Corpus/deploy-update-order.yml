services: {a: {image: x, deploy: {update_config: {order: foo}}}}
