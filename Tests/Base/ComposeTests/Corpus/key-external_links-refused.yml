services:
  a:
    image: x
    external_links: a
