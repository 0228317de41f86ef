secrets: [a]
