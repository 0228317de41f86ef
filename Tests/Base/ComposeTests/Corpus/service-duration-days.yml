services: {a: {image: x, stop_grace_period: 1d}}
