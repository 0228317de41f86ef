services: {a: {image: x, build: {context: ./x, dockerfile: D, args: [A=1, B], labels: {a: b}, cache_from: [q], network: n, target: t, shm_size: 5, extra_hosts: {a: b}, foo: bar}}}
