services:
  a:
    image: [a]
