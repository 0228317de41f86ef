x-a: 'abc' d
