x-a: {a: what?}
