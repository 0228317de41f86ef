secrets: {a: }
