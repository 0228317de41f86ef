services: {a: {image: x, volumes: ["aa:bb:cc:dd"]}}
