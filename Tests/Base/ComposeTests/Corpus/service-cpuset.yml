services: {a: {image: x, cpuset: "0"}}
