x-a: {a: b}}
