services: {a: {image: x, user: "0", hostname: "0", working_dir: "0", labels: {a: "0"}}}
