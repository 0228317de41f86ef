services:
  a:
    image: x
    cap_drop: {a: b}
