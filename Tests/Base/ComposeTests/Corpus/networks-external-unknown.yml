networks: {a: {external: {foo: 1}}}
