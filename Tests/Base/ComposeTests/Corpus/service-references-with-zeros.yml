services: {a: {image: x, ulimits: {a: {soft: 0, hard: 0}, b: 0}, secrets: [{source: a, mode: 0}, {}], networks: {a: {}, b: {aliases: []}}, depends_on: []}}
networks: {a: , b: }
secrets: {a: {file: x}}
