networks: {a: {x-a: 1, driver: d, external: true}, b: {x-a: 1}}
volumes: {a: {x-a: 1, driver: d}, b: {x-a: 1, external: true}, c: {x-a: 1, name: n}}
