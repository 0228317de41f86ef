services: {a: {image: x, extra_hosts: {b: 1.1.1.1, a: 2.2.2.2, c: "[::1]"}}}
