secrets: {a: {external: {name: z}, name: q}}
