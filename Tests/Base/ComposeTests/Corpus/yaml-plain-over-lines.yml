x-a: plain multi
  line here

  more
x-b: a
 - b
x-c: [a, b
  c, d]
x-d: {a: b,
c: d
}
