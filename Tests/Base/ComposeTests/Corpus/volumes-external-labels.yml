volumes: {a: {external: true, labels: {a: b}}}
