secrets: {a: {environment: X}}
