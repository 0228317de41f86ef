x-a: &a [1]
x-b: *a
x-c: [*a , *a]
x-d: &b
  q: &c z
x-e:
  - *b
  - *c
  - &d !!str 12
  - !!str &e 13
  - *d
x-f: &f
  - 1
x-g: {*c : 1}
