networks: {b: {external: {name: z}, name: q}}
