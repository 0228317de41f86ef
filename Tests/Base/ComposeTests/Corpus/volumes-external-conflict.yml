volumes: {d: {external: {name: y}, name: z}}
