services: {a: {image: x, volumes: [{type: bind, source: /a, target: /y, bind: {selinux: z, propagation: shared, foo: 1}, volume: {nocopy: true, foo: 1}}]}}
